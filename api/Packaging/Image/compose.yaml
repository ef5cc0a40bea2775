# A cluster to try Praetor with: three servers, a client agent, and a web server that DNS finds as web.service.consul.
# It has no ACLs and no encryption, so its API is published only on the host's loopback. The guide containers.md explains it.

x-agent: &agent
  image: ${PRAETOR_IMAGE:-praetor:0.7.0}
  restart: unless-stopped
  healthcheck:
    test: [CMD, curl, -sS, --fail-with-body, "http://127.0.0.1:8500/v1/agent/ready"]
    interval: 3s
    start_period: 1m

x-server: &server
  <<: *agent
  command: agent -server -bootstrap-expect=3 -retry-join=server1 -retry-join=server2 -retry-join=server3

services:
  # The host name is the name of the node. Without one, each new container would be another node.
  server1:
    <<: *server
    hostname: server1
    volumes: ["server1:/consul/data"]

  server2:
    <<: *server
    hostname: server2
    volumes: ["server2:/consul/data"]

  server3:
    <<: *server
    hostname: server3
    volumes: ["server3:/consul/data"]

  client:
    <<: *agent
    hostname: client
    volumes: ["client:/consul/data"]
    command: agent -ui -client=0.0.0.0 -retry-join=server1 -retry-join=server2 -retry-join=server3
    depends_on: [server1, server2, server3]
    ports: ["127.0.0.1:8500:8500"]
    networks:
      default:
        # Other containers can name their DNS server only by its address, and only on port 53.
        ipv4_address: &dns 172.30.53.53
    environment:
      # The recursor is Docker's own DNS. It knows the address of web, and passes other names on.
      CONSUL_LOCAL_CONFIG: |
        {
          "addresses": {"dns": "{{ GetInterfaceIP `eth0` }}"},
          "ports": {"dns": 53},
          "recursors": ["127.0.0.11"],
          "services": [{"name": "web", "address": "web", "port": 8080, "check": {"http": "http://web:8080/", "interval": "3s"}}]
        }

  # A stand-in for a program of yours. It is BusyBox's web server, so that no other image is needed.
  web:
    image: ${PRAETOR_IMAGE:-praetor:0.7.0}
    restart: unless-stopped
    user: consul
    command: [sh, -c, "echo hello from web >/tmp/index.html && exec busybox httpd -f -p 8080 -h /tmp"]
    dns: [*dns]
    depends_on:
      client: {condition: service_healthy}

networks:
  default:
    ipam:
      # Docker hands out only the upper half, so no other container takes the client agent's address.
      config: [{subnet: 172.30.53.0/24, ip_range: 172.30.53.128/25}]

volumes:
  server1:
  server2:
  server3:
  client:
