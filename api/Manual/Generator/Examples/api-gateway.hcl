Kind = "api-gateway"
# The service name under which the gateway is registered.
Name = "front"

# A listener opens once a route attaches to it.
Listeners = [
  # For http-route entries. The certificate is a config entry of its own.
  {
    Name     = "https"
    Port     = 8443
    Protocol = "http"
    Hostname = "*.example.com"
    TLS {
      Certificates = [{ Kind = "file-system-certificate", Name = "site" }]
    }
  },
  # For one tcp-route.
  {
    Name     = "postgres"
    Port     = 5432
    Protocol = "tcp"
  },
]
