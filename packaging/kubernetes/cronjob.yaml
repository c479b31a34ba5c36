# Checks every five minutes whether a service needs attention. The job fails on WARNING, CRITICAL and UNKNOWN (exit
# codes 1, 2 and 3). Its log says what is wrong and which command helps. Set your monitoring to alert on failed jobs.
#
#   kubectl create secret generic whizbang \
#     --from-literal=url='postgresql://reader:PASSWORD@db.example/orders?sslmode=verify-full&sslrootcert=system'
#   kubectl apply -f cronjob.yaml
#
# If the database has a private CA, mount its certificate and use that path instead of `system`. You can also point
# secretKeyRef at the service's own Secret, because .NET connection strings are accepted.
#
# docs/jobs/kubernetes.yaml has a complete set of jobs.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: whizbang-check
spec:
  schedule: "*/5 * * * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 60
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 120
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: whizbang
              image: registry.example/whizbang:0.12.0
              args: [check, --timeout, 1m]
              env:
                - name: WHIZBANG_DATABASE_URL
                  valueFrom:
                    secretKeyRef:
                      name: whizbang
                      key: url
              resources:
                requests:
                  cpu: 50m
                  memory: 32Mi
                limits:
                  memory: 128Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
