Kind = "service-defaults"
Name = "web"

# Repeat the protocol here: for routing, an entry without one means tcp.
Protocol = "http"

# Each instance takes 200 requests a second, and counts those for the login page separately.
RateLimits {
  InstanceLevel {
    RequestsPerSecond = 200
    Routes = [
      { PathExact = "/login", RequestsPerSecond = 5 },
    ]
  }
}

# These settings are for the calls that web makes.
UpstreamConfig {
  Defaults {
    # Avoid an instance after three failures in a row, but keep at least half of them.
    PassiveHealthCheck {
      MaxFailures        = 3
      MaxEjectionPercent = 50
    }
  }
  Overrides = [
    {
      Name             = "billing"
      ConnectTimeoutMs = 1000
      Limits { MaxConcurrentRequests = 100 }
    },
  ]
}
