# Runs a Whitewater campaign in @SHARDS@ shards: kubectl create -f FILE
# It needs an image with Whitewater @VERSION@, the system and the campaign's files, and a ReadWriteMany claim.
@CREDENTIALS@# Afterwards, in a pod with that claim: whitewater merge /results/JOB-NAME@REPORTS@
apiVersion: batch/v1
kind: Job
metadata:
  generateName: whitewater-
spec:
  completionMode: Indexed
  completions: @SHARDS@
  parallelism: @SHARDS@
  activeDeadlineSeconds: @SECONDS@
  # An evicted shard resumes, so the image must not change meanwhile.
  # A shard with a verdict is not retried, and does not stop the others.
  backoffLimitPerIndex: 0
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 120
      containers:
        - name: campaign
          image: whitewater-campaign:latest
          command:
            - sh
            - -c
            - |
              @PIN@
              seed=$(echo "$JOB" | cksum | cut -d ' ' -f 1)
              @DOCTOR@exec @CAMPAIGN@ --shards @SHARDS@ --store "/results/$JOB" --resume
          env:
            - name: JOB
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['batch.kubernetes.io/job-name']
          # For namespaces, /dev/fuse and ptrace.
          securityContext:
            privileged: true
          resources:
            requests: { cpu: "4", memory: 4Gi }
            limits: { cpu: "4" }
          volumeMounts:
            - { name: results, mountPath: /results }
      volumes:
        - name: results
          persistentVolumeClaim: { claimName: whitewater }
