using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mesh.Xds;

/// <summary>What a stream and a change cost, and what proxies share.</summary>
public sealed class XdsCostTests
{
    [Theory]
    [InlineData(false, 9_000)]
    [InlineData(true, 10_000)]
    public void A_stream_with_sixty_resources_holds_no_copies(bool asksFirst, int maxBytes)
    {
        XdsResource[] shared = Upstreams(20);

        long own = ReachableBytes.Of((shared, Connected(shared, asksFirst))) - ReachableBytes.Of(shared);

        TestContext.Current.TestOutputHelper?.WriteLine($"{own} bytes");
        Assert.InRange(own, 1, maxBytes);
    }

    [Fact]
    public void A_changed_set_of_endpoints_costs_the_same_among_any_number()
    {
        long few = CostOfAChange(20);

        TestContext.Current.TestOutputHelper?.WriteLine($"{few} bytes");
        Assert.InRange(few, 1, 1_000);
        Assert.Equal(few, CostOfAChange(2_000));
    }

    [Fact]
    public void The_version_is_the_hash_of_the_bytes() => Assert.Equal(
        "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad",
        new XdsResource(XdsType.Route, "r", "abc"u8.ToArray()).Version);

    [Fact]
    public void Equal_resources_become_one_object()
    {
        var shared = new SharedResources();
        XdsResource first = shared.Share(XdsScript.Resource("E:a1"));

        Assert.Same(first, shared.Share(XdsScript.Resource("E:a1")));
        Assert.NotSame(first, shared.Share(XdsScript.Resource("E:a2")));
        Assert.NotSame(first, shared.Share(XdsScript.Resource("R:a1")));
    }

    [Fact]
    public void What_has_the_same_source_is_encoded_once()
    {
        var shared = new SharedResources();
        XdsResource first = shared.Get(XdsType.Endpoints, "a", "hash", () => XdsScript.Resource("E:a1"));

        Assert.Same(first, shared.Get(XdsType.Endpoints, "a", "hash", () => throw new InvalidOperationException("encoded again")));
    }

    [Fact]
    public void What_no_stream_uses_is_forgotten()
    {
        var shared = new SharedResources();
        XdsResource used = shared.Share(XdsScript.Resource("E:a1"));

        for (int round = 0; round < 4; round++)
        {
            ShareAndDrop(shared, round * 100, 100);
            GC.Collect();
        }

        Assert.InRange(shared.Count, 1, 203);
        Assert.Same(used, shared.Share(XdsScript.Resource("E:a1")));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void ShareAndDrop(SharedResources shared, int from, int count)
    {
        for (int i = from; i < from + count; i++)
            shared.Share(XdsScript.Resource($"E:b{i}1"));
    }

    /// <summary>The bytes for one change, its response and its ACK.</summary>
    private static long CostOfAChange(int upstreams)
    {
        XdsResource[] resources = Upstreams(upstreams);
        DeltaStream stream = Connected(resources, asksFirst: false);
        XdsResource[] versions = [new(XdsType.Endpoints, resources[1].Name, new byte[1]), resources[1]];
        int turn = 0;
        return AllocatedBytes.InSteadyState(() =>
        {
            XdsResponse response = stream.Change(versions[turn++ % 2]).Responses[0];
            stream.Receive(new(response.Type.Url()) { Nonce = response.Nonce });
        });
    }

    private static XdsResource[] Upstreams(int count) => [.. Enumerable.Range(0, count).SelectMany(i =>
    {
        string name = $"service-{i}.default.dc1.internal.11111111-2222-3333-4444-555555555555.consul";
        byte[] bytes = Encoding.UTF8.GetBytes(name.PadRight(2_000));
        XdsResource cluster = new(XdsType.Cluster, name, bytes, name);
        return new[] { cluster, new(XdsType.Endpoints, name, bytes), new(XdsType.Listener, name, bytes) };
    })];

    /// <summary>A proxy that reconnects: its requests bring their own copies of all names and versions.</summary>
    private static DeltaStream Connected(XdsResource[] resources, bool asksFirst)
    {
        var stream = new DeltaStream();
        Queue<XdsResponse> open = new(asksFirst ? [] : stream.Configure(resources).Responses);
        void Take(XdsStep step) => step.Responses.ToList().ForEach(open.Enqueue);
        foreach (IGrouping<XdsType, XdsResource> type in resources.GroupBy(resource => resource.Type))
        {
            Dictionary<string, string> versions = type.ToDictionary(each => new string(each.Name), each => new string(each.Version));
            Take(stream.Receive(new(type.Key.Url())
            {
                Node = XdsScript.Envoy,
                Subscribe = type.Key == XdsType.Endpoints ? [.. versions.Keys] : [],
                InitialVersions = versions,
            }));
        }

        if (asksFirst)
            Take(stream.Configure(resources));
        while (open.TryDequeue(out XdsResponse? response))
            Take(stream.Receive(new(response.Type.Url()) { Nonce = response.Nonce }));
        Assert.Equal(resources.Length, stream.Status().Sum(status => status.Accepted.Count));
        return stream;
    }
}
