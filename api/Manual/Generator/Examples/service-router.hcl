# The protocol of all three services must be http, from proxy-defaults or their service-defaults.
Kind = "service-router"
Name = "web"

# The first route that matches wins. All other requests go to web itself.
Routes = [
  # A request for /api/orders reaches the service api as /orders.
  {
    Match {
      HTTP { PathPrefix = "/api/" }
    }
    Destination {
      Service               = "api"
      PrefixRewrite         = "/"
      RequestTimeout        = "10s"
      NumRetries            = 2
      RetryOnConnectFailure = true
    }
  },
  # Testers choose the next release with a header.
  {
    Match {
      HTTP {
        Header = [{ Name = "x-canary", Exact = "yes" }]
      }
    }
    Destination { Service = "web-next" }
  },
]
