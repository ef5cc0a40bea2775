namespace Praetor.Tests.Mesh.Entries;

/// <summary>A document of each kind with all of its fields, as clients read it back (mesh 4).</summary>
internal static class EntryDocuments
{
    /// <summary>Parts that several documents have.</summary>
    private static readonly (string Name, string Text)[] s_parts =
    [
        ("<Header>", """{"Add":{"a":"1"},"Set":{"b":"2"},"Remove":["c"]}"""),
        ("<HealthCheck>", """{"Interval":1000000000,"MaxFailures":3,"EnforcingConsecutive5xx":0,"MaxEjectionPercent":50,"BaseEjectionTime":30000000000}"""),
        ("<Expose>", """{"Checks":true,"Paths":[{"ListenerPort":1,"Path":"/h","LocalPathPort":2,"Protocol":"http2","ParsedFromCheck":true}]}"""),
        ("<Extensions>", """[{"Name":"builtin/lua","Required":true,"Arguments":{"script":"x"},"ConsulVersion":"1.0","EnvoyVersion":"2.0"}]"""),
        ("<Conditions>", """{"Conditions":null}"""),
        ("<NoFilters>", """{"Headers":null,"URLRewrite":null,"RetryFilter":null,"TimeoutFilter":null,"JWT":null}"""),
    ];

    private static readonly string[] s_documents =
    [
        """
        {"Kind":"service-defaults","Name":"web","Protocol":"http","Mode":"transparent","TransparentProxy":{"OutboundListenerPort":15002,"DialedDirectly":true},
         "MutualTLSMode":"strict","MeshGateway":{"Mode":"local"},"Expose":<Expose>,"ExternalSNI":"web.example.com",
         "UpstreamConfig":{"Overrides":[{"Name":"db","Peer":"east","EnvoyListenerJSON":"{}","EnvoyClusterJSON":"{}","Protocol":"tcp","ConnectTimeoutMs":5,
          "Limits":{"MaxConnections":0,"MaxPendingRequests":2,"MaxConcurrentRequests":3},"PassiveHealthCheck":<HealthCheck>,"MeshGateway":{"Mode":"remote"},"BalanceOutboundConnections":"exact_balance"}],
          "Defaults":{"Peer":"","ConnectTimeoutMs":7,"MeshGateway":{}}},
         "MaxInboundConnections":9,"LocalConnectTimeoutMs":10,"LocalRequestTimeoutMs":11,"BalanceInboundConnections":"exact_balance","EnvoyExtensions":<Extensions>,"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"service-defaults","Name":"example","Protocol":"","TransparentProxy":{},"MeshGateway":{},"Expose":{},"Destination":{"Addresses":["10.0.0.1","www.example.com"],"Port":443}}
        """,
        """
        {"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http","x":[1,{"y":null}]},"Mode":"direct","TransparentProxy":{"OutboundListenerPort":1},"MutualTLSMode":"permissive",
         "MeshGateway":{"Mode":"none"},"Expose":<Expose>,"AccessLogs":{"Enabled":true,"DisableListenerLogs":true,"Type":"file","Path":"/log","JSONFormat":"{}"},
         "EnvoyExtensions":<Extensions>,"FailoverPolicy":{"Mode":"order-by-locality","Regions":["a"]},"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"service-router","Name":"web","Routes":[
         {"Match":{"HTTP":{"PathPrefix":"/a","CaseInsensitive":true,"Header":[{"Name":"h","Exact":"1","Invert":true},{"Name":"h","Prefix":"1"},{"Name":"h","Suffix":"1"},{"Name":"h","Regex":"1"}],
          "QueryParam":[{"Name":"q","Present":true},{"Name":"q","Exact":"1"},{"Name":"q","Regex":"1"}],"Methods":["GET","PUT"]}},
          "Destination":{"Service":"b","ServiceSubset":"v1","Namespace":"default","Partition":"default","PrefixRewrite":"/","RequestTimeout":"5s","IdleTimeout":"1m0s","NumRetries":2,
           "RetryOnConnectFailure":true,"RetryOn":["5xx"],"RetryOnStatusCodes":[503],"RequestHeaders":<Header>,"ResponseHeaders":<Header>}},
         {"Match":{"HTTP":{"PathExact":"/b"}}},{"Match":{"HTTP":{"PathRegex":"/c"}}}],"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"service-splitter","Name":"web","Splits":[
         {"Weight":33.33,"Service":"a","ServiceSubset":"v1","Namespace":"default","Partition":"default","RequestHeaders":<Header>,"ResponseHeaders":<Header>},{"Weight":66.67}],"Meta":{"k":"v"}}
        """,
        """
        {"ConnectTimeout":"15s","RequestTimeout":"1.5s","Kind":"service-resolver","Name":"web","DefaultSubset":"v1","Subsets":{"v1":{"Filter":"Service.Meta.version == 1","OnlyPassing":true}},
         "Failover":{"*":{"Targets":[{"Service":"a","ServiceSubset":"b","Datacenter":"dc2"},{"Peer":"east"}]},"v1":{"Service":"b","ServiceSubset":"v2","Datacenters":["dc2"]}},
         "LoadBalancer":{"Policy":"ring_hash","RingHashConfig":{"MinimumRingSize":1,"MaximumRingSize":2},
          "HashPolicies":[{"Field":"cookie","FieldValue":"c","CookieConfig":{"TTL":1000000000,"Path":"/"},"Terminal":true},{"SourceIP":true}]},"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"service-resolver","Name":"web","Redirect":{"Service":"a","ServiceSubset":"b","Datacenter":"dc2"},"LoadBalancer":{"Policy":"least_request","LeastRequestConfig":{"ChoiceCount":3}}}
        """,
        """
        {"Kind":"ingress-gateway","Name":"in","TLS":{"Enabled":true,"SDS":{"ClusterName":"c","CertResource":"r"},"TLSMinVersion":"TLSv1_1","TLSMaxVersion":"TLSv1_2","CipherSuites":["TLS_RSA_WITH_AES_128_CBC_SHA"]},
         "Listeners":[{"Port":80,"Protocol":"http","TLS":{"Enabled":true},"Services":[{"Name":"web","Hosts":["*.example.com"],"TLS":{"SDS":{"ClusterName":"c"}},"RequestHeaders":<Header>,"ResponseHeaders":<Header>,
          "MaxConnections":1,"MaxPendingRequests":2,"MaxConcurrentRequests":3,"PassiveHealthCheck":<HealthCheck>,"Meta":{"a":"b"}}]}],
         "Defaults":{"MaxConnections":4,"MaxPendingRequests":5,"MaxConcurrentRequests":6,"PassiveHealthCheck":<HealthCheck>},"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db","CAFile":"ca","CertFile":"cert","KeyFile":"key","SNI":"db.example.com","DisableAutoHostRewrite":true}],"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"PathExact":"/a",
          "Header":[{"Name":"h","Present":true,"Invert":true},{"Name":"h","Exact":"1","IgnoreCase":true},{"Name":"h","Prefix":"1"},{"Name":"h","Suffix":"1"},{"Name":"h","Contains":"1"},{"Name":"h","Regex":"1"}],
          "Methods":["GET"]},"JWT":{"Providers":[{"Name":"okta","VerifyClaims":[{"Path":["a","b"],"Value":"c"}]}]}},
          {"Action":"deny","HTTP":{"PathPrefix":"/b"}},{"Action":"deny","HTTP":{"PathRegex":"/b"}}],"Precedence":9,"Type":"consul","Description":"d","Peer":"east"},
          {"Name":"*","Action":"deny","Precedence":8,"Type":"consul"}],"JWT":{"Providers":[{"Name":"okta"}]},"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"mesh","TransparentProxy":{"MeshDestinationsOnly":true},"AllowEnablingPermissiveMutualTLS":true,"ValidateClusters":true,
         "TLS":{"Incoming":{"TLSMinVersion":"TLS_AUTO","TLSMaxVersion":"TLSv1_2","CipherSuites":["TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256"]},"Outgoing":{"TLSMinVersion":"TLSv1_3"}},
         "HTTP":{"SanitizeXForwardedClientCert":true,"Incoming":{"RequestNormalization":{"InsecureDisablePathNormalization":true,"MergeSlashes":true,"PathWithEscapedSlashesAction":"REJECT_REQUEST","HeadersWithUnderscoresAction":"ALLOW"}}},
         "Peering":{"PeerThroughMeshGateways":true},"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"exported-services","Name":"default","Services":[{"Name":"web","Namespace":"default","Consumers":[{"Peer":"east"}]},{"Name":"*","Consumers":[{"Peer":"west"}]}],"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"api-gateway","Name":"api","Listeners":[{"Name":"a","Hostname":"*.example.com","Port":443,"Protocol":"http",
          "TLS":{"Certificates":[{"Kind":"file-system-certificate","Name":"c","SectionName":""}],"MaxVersion":"TLSv1_2","MinVersion":"TLSv1_2","CipherSuites":["TLS_RSA_WITH_AES_256_GCM_SHA384"]},"Override":{},"Default":{}}],
         "Status":<Conditions>,"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"api-gateway","Name":"newer",
         "TLS":{"Enabled":true,"SDS":{"ClusterName":"c","CertResource":"r"},"TLSMinVersion":"TLSv1_2"},
         "Listeners":[{"Name":"a","Hostname":"example.com:8443","Port":443,"Protocol":"grpc",
          "TLS":{"Certificates":null,"SDS":{"CertResource":"s"},"MaxVersion":"","MinVersion":"","CipherSuites":null},
          "MaxRequestHeadersKB":96}],
         "Defaults":{"MaxConnections":1,"MaxPendingRequests":2,"MaxConcurrentRequests":3,
          "PassiveHealthCheck":{"Consecutive5xx":4,"ConsecutiveGatewayFailure":5,"EnforcingConsecutiveGatewayFailure":6}},
         "Status":<Conditions>}
        """,
        """
        {"Kind":"tcp-route","Name":"newer","Parents":null,
         "Services":[{"Name":"db","TLS":{"SDS":{"CertResource":"r"}},"Limits":{"MaxConnections":1}}],"Status":<Conditions>}
        """,
        """
        {"Kind":"bound-api-gateway","Name":"api","Listeners":[{"Name":"a","Routes":[{"Kind":"tcp-route","Name":"r","SectionName":""}],"Certificates":null}],
         "Services":{"web":[{"Kind":"tcp-route","Name":"r","SectionName":""}]},"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"http-route","Name":"r","Parents":[{"Kind":"api-gateway","Name":"api","SectionName":"a"}],"Rules":[{"Filters":{"Headers":[{"Add":{"a":"1"},"Remove":["b"],"Set":{"c":"2"}}],"URLRewrite":{"Path":"/"},
          "RetryFilter":{"NumRetries":1,"RetryOn":["5xx"],"RetryOnStatusCodes":[500],"RetryOnConnectFailure":true},"TimeoutFilter":{"RequestTimeout":1000000000,"IdleTimeout":2000000000},"JWT":null},
          "ResponseFilters":{"Headers":[{"Add":null,"Remove":["b"],"Set":null}]},
          "Matches":[{"Headers":[{"Match":"suffix","Name":"h","Value":"1"}],"Method":"GET","Path":{"Match":"exact","Value":"/a"},"Query":[{"Match":"regex","Name":"q","Value":"1"}]}],
          "Services":[{"Name":"web","Weight":2,"Filters":<NoFilters>,"ResponseFilters":{"Headers":null}}]}],"Hostnames":["example.com"],"Status":<Conditions>,"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"tcp-route","Name":"r","Parents":[{"Kind":"api-gateway","Name":"api","SectionName":"a"}],"Services":[{"Name":"db"}],"Status":<Conditions>,"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"file-system-certificate","Name":"c","Certificate":"/etc/cert.pem","PrivateKey":"/etc/key.pem","Meta":{"k":"v"}}
        """,
        """
        {"Kind":"jwt-provider","Name":"okta","Issuer":"i","Audiences":["a"],"JSONWebKeySet":{"Remote":{"URI":"https://okta.example.com/keys","RequestTimeoutMs":500,"CacheDuration":60000000000,"FetchAsynchronously":true,"UseSNI":true,
          "RetryPolicy":{"NumRetries":3,"RetryPolicyBackOff":{"BaseInterval":1000000000,"MaxInterval":2000000000}},
          "JWKSCluster":{"DiscoveryType":"STATIC","TLSCertificates":{"TrustedCA":{"Filename":"f"}},"ConnectTimeout":5000000000}}},
         "Locations":[{"Header":{"Name":"h","ValuePrefix":"Bearer ","Forward":true}},{"QueryParam":{"Name":"q"}},{"Cookie":{"Name":"c"}}],
         "Forwarding":{"HeaderName":"f","PadForwardPayloadHeader":false},"ClockSkewSeconds":20,"CacheConfig":{"Size":100},"Meta":{"k":"v"}}
        """,
        """
        {"Kind":"jwt-provider","Name":"own","JSONWebKeySet":{"Local":{"JWKS":"e30="}},"ClockSkewSeconds":30}
        """,
    ];

    /// <summary>The documents as compact JSON.</summary>
    public static TheoryData<string> All { get; } = [.. s_documents.Select(Compact)];

    private static string Compact(string document) =>
        s_parts.Aggregate(string.Concat(document.Split('\n').Select(static line => line.Trim())), static (text, part) => text.Replace(part.Name, part.Text, StringComparison.Ordinal));
}
