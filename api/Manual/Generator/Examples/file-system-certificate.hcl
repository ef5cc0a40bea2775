Kind = "file-system-certificate"
# A listener of an API gateway refers to this kind and name in TLS.Certificates.
Name = "site"

# The files are on the gateway's machine. If the gateway runs inside the agent,
# the agent's connect.proxy_paths must include their directory.
Certificate = "/etc/praetor/certs/site.pem"
PrivateKey  = "/etc/praetor/certs/site-key.pem"
