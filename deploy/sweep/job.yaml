# Runs a scenario in eight shards, as an Indexed Job. It needs Kubernetes 1.29 or later.
# deploy/sweep/README.md is the guide. In short:
#
#   kubectl create configmap hearsay-sweep --from-file=scenario.yaml=my.yaml
#   kubectl apply --filename deploy/sweep/job.yaml
#   kubectl wait job/hearsay-sweep --for=condition=Complete --timeout=1h
#   kubectl logs --selector job-name=hearsay-sweep --tail=-1 | hearsay sim merge --scenario-file my.yaml
#   kubectl delete job,configmap hearsay-sweep
apiVersion: batch/v1
kind: Job
metadata:
  name: hearsay-sweep
spec:
  completionMode: Indexed
  completions: 8 # the number of shards, which must equal the number after the slash in --shard
  parallelism: 1000 # an upper limit: each shard gets its pod at once
  # A shard exits with 0 even if its runs violate a guarantee, so only real errors are retried.
  backoffLimitPerIndex: 2
  podFailurePolicy:
    rules:
      - action: Ignore # an eviction does not count as an attempt
        onPodConditions: [{type: DisruptionTarget}]
      # Wrong flags exit with 2, but so does a crash of a container's first process, so 2 is retried.
      - action: FailJob # an invalid scenario
        onExitCodes: {operator: In, values: [16]}
      - action: FailIndex # a panic, which the same seed would repeat; the log has the seed and the stack
        onExitCodes: {operator: In, values: [15]}
  # There is no ttlSecondsAfterFinished, because the logs of the pods are the results.
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      # A Service named hearsay would otherwise set HEARSAY_ variables, which hearsay reads as flags.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: shard
          image: hearsay # from 'make image'; the same build must merge the results
          imagePullPolicy: IfNotPresent
          # To search random seeds instead, use: sim, explore, --seeds=100000, --jobs=1, --shard=...
          args: [sim, run, /scenario/scenario.yaml, --jobs=1, "--shard=$(JOB_COMPLETION_INDEX)/8"]
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi} # for one run at a time; 300 nodes need 1.2 GB
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: scenario, mountPath: /scenario, readOnly: true}
      volumes:
        - name: scenario
          configMap: {name: hearsay-sweep}
