Kind = "terminating-gateway"
# The service name under which the gateway is registered.
Name = "egress"

# Both services are registered in the catalog, without sidecars.
Services = [
  # The gateway connects to this one in plain text.
  { Name = "legacy-reports" },
  # CAFile turns TLS on, and SNI is the name that the certificate must have.
  {
    Name   = "payments"
    CAFile = "/etc/praetor/certs/payments-ca.pem"
    SNI    = "payments.example.com"
  },
]
