Kind = "http-route"
Name = "shop"

# Attach to the listener https of the API gateway front.
Parents   = [{ Name = "front", SectionName = "https" }]
Hostnames = ["shop.example.com"]

# The longest path that matches wins, whatever the order of the rules.
Rules = [
  # A request for /api/orders reaches the service api as /orders.
  {
    Matches = [{ Path { Match = "prefix", Value = "/api/" } }]
    Filters {
      URLRewrite { Path = "/" }
      TimeoutFilter { RequestTimeout = "30s" }
    }
    Services = [{ Name = "api" }]
  },
  # Of all other requests, one in ten goes to the next release.
  {
    Services = [
      { Name = "web", Weight = 9 },
      { Name = "web-next", Weight = 1 },
    ]
  },
]
