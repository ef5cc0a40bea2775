using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Mesh.Xds;

/// <summary>What an Envoy loses that reconnects to an agent without its registration (dataplane 11.4).</summary>
public sealed class ClosingTests
{
    private static readonly string s_plain = new('a', 64), s_marked = $"0123456789abcdef.0123456789abcdef.sdb/{s_plain}";

    [Theory]
    [InlineData("default:10.0.0.1:8443", "db.default.dc1.internal.td.consul", true)]
    [InlineData("default:10.0.0.1:8443", "v1.external.default.dc1.internal.td.consul", true)]
    [InlineData("default:10.0.0.1:8443", "dc2.internal.td.consul", false)]
    [InlineData("default:10.0.0.1:8443", "db.default.default.other.external.td.consul", false)]
    [InlineData("default:10.0.0.1:8443", "server.dc1.peering.td.consul", false)]
    [InlineData("default:10.0.0.1:8443", "exported~db.default.dc1.internal.td.consul", false)]
    [InlineData("public_listener:10.0.0.1:21000", "local_app", true)]
    [InlineData("db:127.0.0.1:9191", "local_app", false)]
    public void An_older_listener_is_closed_only_if_it_may_have_intentions(string listener, string cluster, bool isClosed)
    {
        DeltaStream stream = Listing((XdsType.Cluster, cluster, s_plain), (XdsType.Listener, listener, s_plain));

        Assert.Equal(isClosed ? [listener] : [], stream.CloseGuarded(Closed).Responses.SelectMany(static each => each.Removed));
    }

    [Theory]
    [InlineData("leaf/db", true)]
    [InlineData("mesh-gateway", false)]
    public void Until_a_gateway_has_listed_its_clusters_its_secrets_decide(string secret, bool isClosed)
    {
        DeltaStream stream = Listing((XdsType.Listener, "default:10.0.0.1:8443", s_plain), (XdsType.Secret, secret, s_plain));

        Assert.Equal(isClosed, stream.CloseGuarded(Closed).Responses.Count > 0);
    }

    [Fact]
    public void A_listener_whose_version_tells_of_no_intentions_stays_under_any_name()
    {
        var listener = new XdsResource(XdsType.Listener, "default:10.0.0.1:8443", "open"u8.ToArray()) { Rules = 0 };

        Assert.Empty(Listing((listener.Type, listener.Name, listener.Version)).CloseGuarded(Closed).Responses);
    }

    [Fact]
    public void A_listener_with_a_mark_is_closed_under_any_name_after_its_routes()
    {
        DeltaStream stream = Listing((XdsType.Listener, "mine", s_marked), (XdsType.Route, "rules", s_marked));

        IReadOnlyList<XdsResponse> sent = stream.CloseGuarded(Closed).Responses;

        Assert.Equal(["rules", "mine"], sent.SelectMany(static each => each.Resources.Select(static it => it.Name).Concat(each.Removed)));
    }

    private static XdsResource Closed(string name) => new(XdsType.Route, name, "closed"u8.ToArray());

    private static DeltaStream Listing(params (XdsType Type, string Name, string Version)[] held)
    {
        var stream = new DeltaStream();
        foreach ((XdsType type, string name, string version) in held)
        {
            stream.Receive(new DeltaRequest(type.Url())
            {
                Node = XdsScript.Envoy,
                Subscribe = type is XdsType.Route or XdsType.Secret ? [name] : [],
                InitialVersions = new Dictionary<string, string> { [name] = version },
            });
        }

        return stream;
    }
}
