Kind = "exported-services"
# No other name is allowed, so this entry lists all exports of the cluster.
Name = "default"

Services = [
  # Two peers can discover api. Calls through the mesh also need an intention with their Peer.
  {
    Name      = "api"
    Consumers = [{ Peer = "east" }, { Peer = "west" }]
  },
  # The peer staging can discover every service.
  {
    Name      = "*"
    Consumers = [{ Peer = "staging" }]
  },
]
