# Every name that a user chooses looks like a number or a switch.
masterKey: {secretName: "1", key: "2"}
image: {pullSecrets: ["3"]}
kv: {pd: [pd], tls: {secretName: "4"}}
storage: {uri: s3://lake, credentialsSecretName: "5"}
tls: {secretName: "6", allPorts: true}
test: {accessKeySecretName: "7"}
fullnameOverride: "on"
nameOverride: "true"
priorityClassName: "8"
metadata:
  serviceAccount: {name: "9"}
  ingress: {enabled: true, host: grpc.example, className: "10", tlsSecretName: "11"}
gateway:
  ingress: {enabled: true, host: web.example, className: "10", tlsSecretName: "11"}
worker: {cache: {storageClass: "12"}}
coordinator: {storageClass: "12"}
