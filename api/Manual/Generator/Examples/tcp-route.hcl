Kind = "tcp-route"
Name = "database"

# Attach to the listener postgres of the API gateway front.
Parents = [{ Name = "front", SectionName = "postgres" }]

# Exactly one service, whose protocol is tcp.
Services = [
  {
    Name = "db"
    # The gateway closes connections beyond this number.
    Limits { MaxConnections = 100 }
  },
]
