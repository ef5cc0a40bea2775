service {
  name = "web"      # all instances share the name: web.service.consul
  id   = "web-1"    # unique on this node
  port = 8080
  tags = ["v2"]     # v2.web.service.consul finds only instances with this tag

  meta = {
    version = "2.4.1"
    team    = "storefront"
  }

  # DNS returns the instance only while this check is not critical.
  check {
    name     = "web answers"
    http     = "http://127.0.0.1:8080/health"
    interval = "10s"
    timeout  = "2s"
  }

  # Joins the service mesh. The sidecar is registered as web-1-sidecar-proxy, on a port that the agent picks.
  connect {
    sidecar_service {
      proxy {
        # The application connects to 127.0.0.1:9191 to reach a healthy instance of "api".
        upstreams = [
          {
            destination_name = "api"
            local_bind_port  = 9191
          }
        ]
      }
    }
  }
}
