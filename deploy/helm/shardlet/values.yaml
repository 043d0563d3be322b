# deploy/docs/kubernetes.md says which of these values an upgrade can change.

# No registry has this image. Build it, and load it into the nodes or push it to your own registry.
image:
  repository: shardlet
  tag: slim
  pullPolicy: IfNotPresent
imagePullSecrets: []

shards: 2 # 0 gives a plain replica set, without config servers and routers
members: 3 # of each replica set, including the config servers
routers: 2 # behind one Service
drained: [] # the shards that removeShard has drained, such as sh3; an upgrade may delete their pods

realistic: false # makes a failure look to a client as it does on MongoDB
rollbacks: false # lets a failover roll back writes with w: 1, and implies realistic
faults: false # allows the fault commands; without a password, any pod can then inject faults

auth:
  existingSecret: "" # a Secret with the keys username, password and key; it turns on access control

persistence:
  # With false, a new pod copies its data from the other members. A set does not recover if a majority of its pods is
  # deleted at once, and an upgrade cannot replace the pods of a set with fewer than three members.
  enabled: true
  size: 1Gi # of each member; to enlarge a volume later, edit its claim
  storageClass: "" # the cluster's default

# The remaining values apply to each pod. The daemons size their caches by the memory limit.
resources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {memory: 512Mi}
nodeSelector: {}
tolerations: []
affinity: {} # the pods of a set prefer different nodes, unless you give a podAntiAffinity
