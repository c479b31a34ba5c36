# Jobs for GitHub Actions, to run before and after your job `deploy`, which needs `needs: gate`. The runner must have
# whizbang installed, and be able to reach the database.
#
# The gate stops a deploy if it could make things worse. Other problems don't stop it, because the deploy may be their
# fix.
#
# To deploy anyway, acknowledge the problem, and run the job again:
#
#   whizbang check --ack stopped-queue --until +1h --reason 'this deploy fixes it'
#
# If the database is down, set the repository variable SKIP_WHIZBANG_GATE to true instead.
jobs:
  gate:
    runs-on: self-hosted
    env:
      # A role with the grants from `whizbang migrate grants --read-only` is enough.
      WHIZBANG_DATABASE_URL: ${{ secrets.ORDERS_MONITOR_URL }}
    steps:
      # A deploy retries dead letters, which an older service damages. A restart also makes the service look at fewer
      # messages, so a crowded queue can stop.
      - if: vars.SKIP_WHIZBANG_GATE != 'true'
        run: whizbang check lossy-recovery stopped-queue --timeout 1m
      - id: clock
        run: echo "now=$(date -u +%FT%TZ)" >> "$GITHUB_OUTPUT"
    outputs:
      started: ${{ steps.clock.outputs.now }}

  # This job fails if an error is new since the deploy. It can't see a receptor or a projection that throws, so also
  # alert on the service's log (see docs/tasks/bad-deploy.md).
  new-errors:
    needs: [gate, deploy]
    runs-on: self-hosted
    env:
      WHIZBANG_DATABASE_URL: ${{ secrets.ORDERS_MONITOR_URL }}
      STARTED: ${{ needs.gate.outputs.started }}
    steps:
      # The new version needs time to get work.
      - run: sleep 300
      - run: whizbang dlq groups --fail-if-new-since "$STARTED"
