Kind = "jwt-provider"
# Intentions and API gateways refer to this name in JWT.Providers.
Name = "login"

# A token must have this iss claim, and this audience in its aud claim.
Issuer    = "https://login.example.com"
Audiences = ["shop"]

JSONWebKeySet {
  Remote {
    URI           = "https://login.example.com/.well-known/jwks.json"
    CacheDuration = "10m"
    # Envoy needs the following for https. A proxy inside the agent
    # reads the file only if connect.proxy_paths includes its directory.
    UseSNI = true
    JWKSCluster {
      TLSCertificates {
        TrustedCA { Filename = "/etc/praetor/certs/login-ca.pem" }
      }
    }
  }
}

# The service receives the verified claims in this header.
Forwarding {
  HeaderName = "x-jwt-claims"
}
