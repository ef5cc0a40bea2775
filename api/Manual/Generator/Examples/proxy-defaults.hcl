Kind = "proxy-defaults"
Name = "global"

Config {
  # Services speak HTTP unless they have a service-defaults entry.
  protocol = "http"
}

# Calls to other datacenters leave through a mesh gateway of this one.
MeshGateway {
  Mode = "local"
}

# Every proxy writes a line of JSON for each request to its standard output.
AccessLogs {
  Enabled = true
}
