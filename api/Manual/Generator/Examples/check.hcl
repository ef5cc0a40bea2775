service {
  name = "orders"
  port = 8081

  # The instance is as healthy as the worst of its checks.
  checks = [
    {
      id       = "orders-http"
      name     = "orders answers"
      http     = "http://127.0.0.1:8081/health"
      interval = "5s"
      timeout  = "2s"

      # One failure changes nothing. Two in a row give a warning, and four take the instance out of DNS.
      failures_before_warning  = 2
      failures_before_critical = 4
      # After that, it must succeed twice in a row to pass again.
      success_before_passing = 2
    },
    {
      id       = "orders-admin"
      name     = "admin port accepts connections"
      tcp      = "127.0.0.1:9081"
      interval = "30s"

      # Removes the whole instance once this check has been critical for an hour.
      deregister_critical_service_after = "1h"
    },
    {
      # The agent runs nothing here. The application calls PUT /v1/agent/check/pass/orders-worker at least once a minute.
      id     = "orders-worker"
      name   = "queue worker is alive"
      ttl    = "1m"
      status = "passing" # until the first report, or until the minute is over
    }
  ]
}
