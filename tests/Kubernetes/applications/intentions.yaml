mesh:
  enabled: true
  configEntries:
    - {Kind: service-intentions, Name: page--library, Sources: [{Name: page--library, Action: allow}]}
    - {Kind: service-intentions, Name: summary--library, Sources: [{Name: page--library, Action: allow}]}
    - {Kind: service-intentions, Name: opinions--library, Sources: [{Name: page--library, Action: allow}]}
    - {Kind: service-intentions, Name: stars--library, Sources: [{Name: opinions--library, Action: allow}]}

    - {Kind: service-intentions, Name: web--poll, Sources: [{Name: default--poll, Action: allow}]}
    - {Kind: service-intentions, Name: choices--poll, Sources: [{Name: web--poll, Action: allow}]}
    - {Kind: service-intentions, Name: tally--poll, Sources: [{Name: web--poll, Action: allow}]}

    - {Kind: service-intentions, Name: front--market, Sources: [{Name: shopper--market, Action: allow}]}
    - {Kind: service-intentions, Name: basket--market, Sources: [{Name: front--market, Action: allow}]}
    - {Kind: service-intentions, Name: mail--market, Sources: [{Name: front--market, Action: allow}]}
    - {Kind: service-intentions, Name: default--market, Sources: [{Name: basket--market, Action: allow}]}

    - {Kind: service-defaults, Name: proxy--cafe, Protocol: http}
    - {Kind: service-defaults, Name: site--cafe, Protocol: http}
    - {Kind: service-defaults, Name: orders--cafe, Protocol: http}
    - {Kind: service-intentions, Name: proxy--cafe, Sources: [{Name: guest--cafe, Action: allow}]}
    - {Kind: service-intentions, Name: site--cafe, Sources: [{Name: proxy--cafe, Action: allow}]}
    - Kind: service-intentions
      Name: orders--cafe
      Sources: [{Name: proxy--cafe, Permissions: [{Action: allow, HTTP: {PathExact: /page}}]}]
    - {Kind: service-intentions, Name: menu--cafe, Sources: [{Name: orders--cafe, Action: allow}]}

    - Kind: service-intentions
      Name: database--ledger
      Sources: [{Name: client--ledger, Action: allow}, {Name: database--ledger, Action: allow}, {Name: stranger--ledger, Action: deny}]

    - Kind: service-intentions
      Name: store--cache
      Sources: [{Name: client--cache, Action: allow}, {Name: store--cache, Action: allow}, {Name: stranger--cache, Action: deny}]

    - {Kind: service-intentions, Name: site--door, Sources: [{Name: controller--door, Action: allow}]}

    - {Kind: service-intentions, Name: collector--watch, Sources: [{Name: dashboard--watch, Action: allow}]}
    - Kind: service-intentions
      Name: alerts--watch
      Sources: [{Name: collector--watch, Action: allow}, {Name: alerts--watch, Action: allow}]
    - {Kind: service-intentions, Name: exporter--watch, Sources: [{Name: collector--watch, Action: allow}]}
