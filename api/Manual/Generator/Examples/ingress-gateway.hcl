Kind = "ingress-gateway"
# The service name under which the gateway is registered.
Name = "ingress"

# Serve TLS with a certificate from the mesh's own authority.
TLS {
  Enabled = true
}

Listeners = [
  {
    Port = 8443
    # This must also be the protocol of the services.
    Protocol = "http"
    # The host of a request selects the service.
    Services = [
      { Name = "web", Hosts = ["www.example.com"] },
      { Name = "api", Hosts = ["api.example.com"], MaxConcurrentRequests = 200 },
    ]
  },
]
