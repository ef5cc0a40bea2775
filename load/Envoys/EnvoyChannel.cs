using System.Net;
using Praetor.Load.Wire;
using static Praetor.Load.Envoys.Protobuf;

namespace Praetor.Load.Envoys;

/// <summary>The Delta ADS stream of one proxy. As Envoy does, it asks for clusters, their endpoints and secrets, then listeners.</summary>
internal sealed class EnvoyChannel(
    int proxy, bool repeatsNode, Deliveries deliveries, IPEndPoint target, byte[] buffer, RequestWriter output)
    : GrpcChannel(target, buffer, output)
{
    public const string Method = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources";

    // The fields of a request, of a response, and of a resource in it.
    private const int AskedType = 2, Subscribe = 3, AnsweredNonce = 6;
    private const int Resources = 2, Type = 4, Nonce = 5, Removed = 6;
    private const int Content = 2, Name = 3;

    private static readonly byte[] s_clusters = TypeOf("cluster.v3.Cluster");
    private static readonly byte[] s_endpoints = TypeOf("endpoint.v3.ClusterLoadAssignment");
    private static readonly byte[] s_listeners = TypeOf("listener.v3.Listener");
    private static readonly byte[] s_secrets =
    [
        .. Text(AskedType, "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret"),
        .. Text(Subscribe, "leaf"),
        .. Text(Subscribe, "roots"),
    ];

    // Envoy names its version and all its extensions.
    private static readonly byte[] s_build =
    [
        .. Text(6, "envoy"),
        .. Message(8, Message(1, Number(1, 1), Number(2, 36))),
        .. Enumerable.Range(0, 300).SelectMany(static i => Message(
            9,
            Text(1, $"envoy.filters.http.extension_{i}"),
            Text(2, "envoy.filters.http"),
            Text(6, $"envoy.extensions.some{i}.v3.Config"))),
    ];

    private byte[]? _repeatedNode;
    private byte[]? _ackOfClusters;
    private int _lackingEndpoints;
    private bool _hasClusters;

    public bool IsConfigured { get; private set; }

    public long Responses { get; private set; }

    public void AskForClusters(bool namesNode)
    {
        var metadata = namesNode ? Message(3, Message(1, Text(1, "node_name"), Message(2, Text(3, $"node-{proxy}")))) : [];
        var node = Field(1, [.. Text(1, $"proxy-{proxy}"), .. metadata, .. s_build]);
        AddMessage([.. node, .. s_clusters]);
        Flush();
        _repeatedNode = repeatsNode ? node : null;
    }

    protected override void OnMessage(ReadOnlySpan<byte> message)
    {
        Responses++;
        byte[] ack = [.. Field(AskedType, message.At(Type)), .. Field(AnsweredNonce, message.At(Nonce))];
        if (!_hasClusters && ack.StartsWith(s_clusters))
        {
            // Envoy holds this answer back until the clusters have their endpoints.
            (_hasClusters, _ackOfClusters) = (true, ack);
            AskForEndpoints(message);
            return;
        }

        var hasEndpoints = ack.StartsWith(s_endpoints);
        for (var rest = message; Next(ref rest, Resources, out var resource);)
        {
            deliveries.Received(hasEndpoints && HasNews(resource.At(Content).At(2)));
            _lackingEndpoints -= hasEndpoints ? 1 : 0;
        }

        for (var rest = message; Next(ref rest, Removed, out _);)
            deliveries.Received(hadNews: false);
        Request(ack);
        IsConfigured |= ack.StartsWith(s_listeners) && !message.At(Resources).IsEmpty;
        if (_ackOfClusters is not null && _lackingEndpoints <= 0)
        {
            Request(s_secrets);
            Request(_ackOfClusters);
            Request(s_listeners);
            _ackOfClusters = null;
        }
    }

    private static byte[] TypeOf(string name) => Text(AskedType, $"type.googleapis.com/envoy.config.{name}");

    private void AskForEndpoints(ReadOnlySpan<byte> clusters)
    {
        List<byte> request = [.. s_endpoints];
        while (Next(ref clusters, Resources, out var cluster))
        {
            if (!cluster.At(Name).StartsWith("service-"u8))
                continue;
            request.AddRange(Field(Subscribe, cluster.At(Name)));
            _lackingEndpoints++;
        }

        Request([.. request]);
    }

    private bool HasNews(ReadOnlySpan<byte> assignment)
    {
        const int Healthy = 1;
        var (hasNews, now) = (false, EnvoyFleet.Now);
        for (var rest = assignment.At(2); Next(ref rest, 2, out var each);)
        {
            // endpoint.address.socket_address.port_value, and health_status.
            var port = each.At(1).At(1).At(1).At(3).AsNumber();
            hasNews |= deliveries.Saw(proxy, port - MeshLayout.FirstPort, each.At(2).AsNumber() == Healthy, now);
        }

        return hasNews;
    }

    private void Request(byte[] fields) => AddMessage(_repeatedNode is null ? fields : [.. _repeatedNode, .. fields]);
}
