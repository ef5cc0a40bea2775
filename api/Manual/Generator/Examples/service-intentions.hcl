# Permissions need the protocol http, from proxy-defaults or the service-defaults of api.
Kind = "service-intentions"
Name = "api"

Sources = [
  # admin may send any request.
  { Name = "admin", Action = "allow" },
  # web may only read orders. The first permission that matches decides.
  {
    Name = "web"
    Permissions = [
      {
        Action = "allow"
        HTTP {
          PathPrefix = "/orders/"
          Methods    = ["GET", "HEAD"]
        }
      },
      # Without this, the default policy would decide about web's other requests.
      {
        Action = "deny"
        HTTP { PathPrefix = "/" }
      },
    ]
  },
  # All other services are denied.
  { Name = "*", Action = "deny" },
]
