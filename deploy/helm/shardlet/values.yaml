# deploy/docs/kubernetes.md describes these values, and says which of them an upgrade can change.

# No registry has this image. Build it, and load it into the nodes or push it to your own registry.
image:
  repository: shardlet
  tag: slim
  pullPolicy: IfNotPresent
imagePullSecrets: []

shards: 2 # 0 gives a plain replica set, without config servers and routers
members: 3 # of each replica set, including the config servers
routers: 2
drained: [] # the shards that removeShard has drained, such as sh3; an upgrade may delete their pods

realistic: false # makes a failure look to a client as it does on MongoDB
rollbacks: false # lets a failover roll back writes with w: 1, and implies realistic
faults: false # allows the fault commands; without a password, any pod can then inject faults

auth:
  existingSecret: "" # a Secret with the keys username, password and key; it turns on access control

persistence:
  enabled: true
  size: 1Gi
  storageClass: "" # the cluster's default

# The remaining values apply to each pod.
resources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {memory: 512Mi}
nodeSelector: {}
tolerations: []
affinity: {} # a podAntiAffinity replaces the preference for different nodes
