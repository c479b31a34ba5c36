# A job for GitHub Actions that stops a deploy while the service has a critical problem, or if its state is unknown.
# Add `needs: gate` to the job that deploys. The runner must have whizbang installed, and be able to reach the database.
jobs:
  gate:
    runs-on: self-hosted
    env:
      # A role with the grants from `whizbang migrate grants --read-only` is enough.
      WHIZBANG_DATABASE_URL: ${{ secrets.ORDERS_MONITOR_URL }}
      # Without the file that defines your sagas, the gate can't see a failed compensation.
      WHIZBANG_CONFIG: /etc/whizbang/config.toml
    steps:
      # Exit code 1 is only a warning.
      - run: whizbang check --timeout 1m || test $? -eq 1
