Kind = "service-resolver"
Name = "web"

# Group the instances by the Meta of their registrations.
Subsets = {
  v1 = { Filter = "Service.Meta.version == v1" }
  v2 = { Filter = "Service.Meta.version == v2" }
}

# Calls go to v1 unless a router or splitter names another subset.
DefaultSubset = "v1"

Failover = {
  # Without a healthy instance of v2, use v1.
  v2 = { ServiceSubset = "v1" }
  # In all other cases, try two other datacenters in order.
  "*" = { Datacenters = ["dc2", "dc3"] }
}

ConnectTimeout = "2s"

# Requests of the same user go to the same instance.
LoadBalancer {
  Policy       = "ring_hash"
  HashPolicies = [{ Field = "header", FieldValue = "x-user-id" }]
}
