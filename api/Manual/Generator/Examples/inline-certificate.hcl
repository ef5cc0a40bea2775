Kind = "inline-certificate"
# A listener of an API gateway refers to this name in TLS.Certificates.
Name = "shop"

# Every token with mesh:read can read both values back.
Certificate = "<the certificate, as PEM>"
PrivateKey  = "<its private key, as PEM>"
