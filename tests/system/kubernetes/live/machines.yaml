# A shell on each machine. It sees the machine's processes, and its files below /proc/1/root.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: machine}
spec:
  selector: {matchLabels: {app: machine}}
  template:
    metadata: {labels: {app: machine}}
    spec:
      hostPID: true
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: shell
          image: ${TEST_IMAGE}
          command: [sleep, 1d]
          securityContext: {privileged: true, runAsUser: 0}
