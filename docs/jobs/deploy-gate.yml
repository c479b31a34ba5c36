# A job for GitHub Actions that stops a deploy if it could make things worse. Other problems don't stop it, because the
# deploy may be their fix. Add `needs: gate` to the job that deploys. The runner must have whizbang installed, and be
# able to reach the database.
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
