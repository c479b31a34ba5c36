# The jobs of `crontab`, for Kubernetes. Put the passwords into the URLs of config.toml, set your image name below, and
# run this in this folder:
#
#   kubectl create secret generic whizbang-jobs --from-file=.
#   kubectl apply -f kubernetes.yaml
#
# The image has no shell, so the configuration can't use commands. Have your monitoring alert if whizbang-check stops
# or fails, which it does only if it couldn't check or post. If you have sagas, remove the `suspend` lines.
apiVersion: v1
kind: List
items:
  # What `check` has posted while the database is down.
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { name: whizbang-check }
    spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 16Mi } } }

  - apiVersion: batch/v1
    kind: CronJob
    metadata: { name: whizbang-check }
    spec:
      schedule: "*/5 * * * *"
      concurrencyPolicy: Forbid
      jobTemplate:
        spec:
          backoffLimit: 0
          activeDeadlineSeconds: 120
          template:
            spec:
              <<: &pod
                restartPolicy: Never
                automountServiceAccountToken: false
                securityContext: { runAsNonRoot: true, fsGroup: 65532, seccompProfile: { type: RuntimeDefault } }
                volumes: [&files { name: files, secret: { secretName: whizbang-jobs } }]
              volumes: [*files, { name: state, persistentVolumeClaim: { claimName: whizbang-check } }]
              containers:
                - args: [check, --profile, monitor, --timeout, 1m, --notify, team, --exit-zero]
                  <<: &container
                    name: whizbang
                    image: registry.example/whizbang:0.12.0
                    env: [{ name: WHIZBANG_CONFIG, value: /etc/whizbang/config.toml }, { name: XDG_STATE_HOME, value: /state }]
                    volumeMounts: [&mount { name: files, mountPath: /etc/whizbang, readOnly: true }]
                    resources: { requests: { cpu: 50m, memory: 64Mi }, limits: { memory: 512Mi } }
                    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
                  volumeMounts: [*mount, { name: state, mountPath: /state }]

  - apiVersion: batch/v1
    kind: CronJob
    metadata: { name: whizbang-transient }
    spec:
      schedule: "*/10 * * * *"
      concurrencyPolicy: Forbid
      jobTemplate:
        spec:
          backoffLimit: 0
          activeDeadlineSeconds: 3600
          template:
            spec:
              <<: *pod
              containers:
                - <<: *container
                  args: [runbook, /etc/whizbang/transient.toml, --profile, jobs]

  - apiVersion: batch/v1
    kind: CronJob
    metadata: { name: whizbang-circuit-breaker }
    spec:
      schedule: "* * * * *"
      concurrencyPolicy: Forbid
      jobTemplate:
        spec:
          backoffLimit: 0
          activeDeadlineSeconds: 600
          template:
            spec:
              <<: *pod
              containers:
                - <<: *container
                  args: [runbook, /etc/whizbang/circuit-breaker.toml, --profile, jobs]

  - apiVersion: batch/v1
    kind: CronJob
    metadata: { name: whizbang-repair-sagas }
    spec:
      schedule: "30 2 * * *"
      suspend: true
      # Without this, removing `suspend` starts the last missed run at once.
      startingDeadlineSeconds: 600
      concurrencyPolicy: Forbid
      jobTemplate:
        spec:
          backoffLimit: 0
          activeDeadlineSeconds: 3600
          template:
            spec:
              <<: *pod
              containers:
                - <<: *container
                  args: [runbook, /etc/whizbang/repair-sagas.toml, --profile, jobs, --notify, team]

  - apiVersion: batch/v1
    kind: CronJob
    metadata: { name: whizbang-confirm-repairs }
    spec:
      schedule: "45 * * * *"
      suspend: true
      # Without this, removing `suspend` starts the last missed run at once.
      startingDeadlineSeconds: 600
      concurrencyPolicy: Forbid
      jobTemplate:
        spec:
          backoffLimit: 0
          activeDeadlineSeconds: 3600
          template:
            spec:
              <<: *pod
              containers:
                - <<: *container
                  args: [runbook, /etc/whizbang/confirm-repairs.toml, --profile, jobs]

  - apiVersion: batch/v1
    kind: CronJob
    metadata: { name: whizbang-nightly }
    spec:
      schedule: "0 3 * * *"
      concurrencyPolicy: Forbid
      jobTemplate:
        spec:
          backoffLimit: 0
          activeDeadlineSeconds: 3600
          template:
            spec:
              <<: *pod
              containers:
                - <<: *container
                  args: [runbook, /etc/whizbang/nightly.toml, --profile, jobs, --notify, team]

  - apiVersion: batch/v1
    kind: CronJob
    metadata: { name: whizbang-prune }
    spec:
      schedule: "0 4 * * 0"
      concurrencyPolicy: Forbid
      jobTemplate:
        spec:
          backoffLimit: 0
          activeDeadlineSeconds: 3600
          template:
            spec:
              <<: *pod
              containers:
                - <<: *container
                  args: [runbook, /etc/whizbang/prune.toml, --profile, jobs, --notify, team]
