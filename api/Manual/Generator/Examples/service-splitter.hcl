# The protocol of both services must be http, from proxy-defaults or their service-defaults.
Kind = "service-splitter"
Name = "web"

# The weights add up to 100. To split between versions of one service,
# define subsets in its service-resolver and name them with ServiceSubset.
Splits = [
  # Without a Service, the share stays with web.
  { Weight = 90 },
  {
    Weight  = 10
    Service = "web-next"
    # Clients can see which release has answered.
    ResponseHeaders {
      Set = { "x-release" = "next" }
    }
  },
]
