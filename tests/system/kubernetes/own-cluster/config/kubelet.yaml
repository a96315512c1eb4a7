apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: 10.99.0.1
authentication: {x509: {clientCAFile: /run/node/keys/ca.crt}}
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
clusterDNS: [10.99.0.1]
clusterDomain: cluster.local
resolvConf: ""
makeIPTablesUtilChains: false
volumePluginDir: /run/node/kubelet/volumeplugins
# An image that is thrown away cannot be pulled again.
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi, nodefs.available: 1%, imagefs.available: 1%}
oomScoreAdj: 0
# The kubelet publishes volumes again this often. The default of a minute would only make the tests wait longer.
syncFrequency: 20s
