# This kind has no Name.
Kind = "mesh"

# Services in transparent mode cannot call addresses that the mesh does not know.
TransparentProxy {
  MeshDestinationsOnly = true
}

# Proxies accept only TLS 1.3 from each other.
TLS {
  Incoming { TLSMinVersion = "TLSv1_3" }
}

# Give each path one spelling before intentions are checked.
HTTP {
  Incoming {
    RequestNormalization {
      MergeSlashes                 = true
      PathWithEscapedSlashesAction = "REJECT_REQUEST"
    }
  }
}
