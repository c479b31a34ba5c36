# Runs `whizbang runner`, which makes the changes that requesters ask for. See docs/tasks/access.md.
#
#   whizbang migrate grants --role runner --runner | psql -1 -v ON_ERROR_STOP=1
#   kubectl create secret generic whizbang-runner \
#     --from-literal=url='postgresql://runner:PASSWORD@db.example/orders?sslmode=verify-full&sslrootcert=system'
#   kubectl apply -f runner.yaml
#
# Anyone who can read this Secret or edit this ConfigMap has direct access to the database.
apiVersion: v1
kind: ConfigMap
metadata:
  name: whizbang-runner
data:
  # Add your sagas, invariants and [redact] keys here.
  config.toml: |
    [profile.orders]
    url_from = { env = "RUNNER_URL" }
    environment = "production"
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: whizbang-runner
spec:
  # If one stops, the other continues its operations.
  replicas: 2
  selector:
    matchLabels:
      app: whizbang-runner
  template:
    metadata:
      labels:
        app: whizbang-runner
    spec:
      # A repair that has begun may finish, so this must exceed the timeout of the slowest one.
      terminationGracePeriodSeconds: 120
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: whizbang
          image: registry.example/whizbang:0.12.0
          args: [runner, --profile, orders]
          env:
            - name: WHIZBANG_CONFIG
              value: /etc/whizbang/config.toml
            - name: RUNNER_URL
              valueFrom:
                secretKeyRef:
                  name: whizbang-runner
                  key: url
          volumeMounts:
            - name: config
              mountPath: /etc/whizbang
              readOnly: true
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
      volumes:
        - name: config
          configMap:
            name: whizbang-runner
