using Google.Protobuf;
using Grpc.Core;
using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Api.Grpc.Serving;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>The messages of one call, as the values of its step function. One read and one write may run at a time.</summary>
internal abstract class AdsWire
{
    /// <summary>Bounded, because a stream keeps these texts before its rights are checked.</summary>
    private const int MaxNameLength = 4096;

    public abstract XdsStream Stream { get; }

    /// <summary>The node of the first request, even if the stream refuses it.</summary>
    public XdsNode? Node { get; private set; }

    /// <summary>The <c>node_name</c> in the metadata of the first request; empty for none.</summary>
    public string NodeName { get; private set; } = "";

    /// <summary>The token in that metadata, for the method that takes one there; otherwise empty. Secret.</summary>
    public string NodeToken { get; private set; } = "";

    /// <summary>Reads a message. False if the client has ended the call.</summary>
    public abstract Task<bool> ReadAsync(CancellationToken cancellation);

    /// <summary>Returns the message that was read.</summary>
    /// <exception cref="XdsRequestException">The stream must end.</exception>
    public abstract XdsRequest Request();

    /// <summary>Gives a request to the stream.</summary>
    public abstract XdsStep Receive(XdsRequest request);

    public abstract Task WriteAsync(XdsResponse response);

    /// <summary>The shared bytes are copied only into the buffer of the connection.</summary>
    protected static Packed Pack(XdsResource resource) =>
        new() { TypeUrl = resource.Type.Url(), Value = UnsafeByteOperations.UnsafeWrap(resource.Bytes) };

    protected XdsNode? NodeOf(ClientNode? node, bool takesToken = false)
    {
        if (node is null || Stream.Node is not null)
            return null;
        (NodeName, NodeToken) = (Metadata("node_name"), takesToken ? Metadata(GrpcCaller.TokenKey) : "");
        string[] texts = [node.Id, node.UserAgentName, node.UserAgentVersion, NodeName, NodeToken];
        if (Array.Exists(texts, static text => text.Length > MaxNameLength))
            throw new XdsRequestException($"a text in the node is longer than {MaxNameLength} characters");
        Version? version = node.UserAgentBuildVersion?.Version is { } numbers
            ? new Version(Part(numbers.MajorNumber), Part(numbers.MinorNumber), Part(numbers.Patch))
            : null;
        return Node = new XdsNode(node.Id, node.UserAgentName, version) { UserAgentVersion = node.UserAgentVersion };

        string Metadata(string key) => node.Metadata?.Fields.LastOrDefault(field => field.Key == key)?.Value?.StringValue ?? "";

        static int Part(uint number) => (int)Math.Min(number, int.MaxValue);
    }
}

/// <summary>The incremental method.</summary>
internal sealed class DeltaWire(IAsyncStreamReader<DeltaDiscoveryRequest> requests, IServerStreamWriter<DeltaDiscoveryResponse> responses)
    : AdsWire
{
    private static readonly MessageParser<ClientNode> s_nodes = ClientNode.Parser.WithDiscardUnknownFields(true);

    public override DeltaStream Stream { get; } = new();

    public override Task<bool> ReadAsync(CancellationToken cancellation) => requests.MoveNext(cancellation);

    public override XdsRequest Request()
    {
        DeltaDiscoveryRequest message = requests.Current;
        var request = new DeltaRequest(message.TypeUrl)
        {
            Node = Node is null ? NodeOf(s_nodes.ParseFrom(message.Node)) : null,
            Nonce = message.ResponseNonce,
            Error = message.ErrorDetail?.Message,
            Subscribe = message.ResourceNamesSubscribe,
            Unsubscribe = message.ResourceNamesUnsubscribe,
        };
        if (message.InitialResourceVersions.Count == 0)
            return request;
        var versions = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (HeldVersion held in message.InitialResourceVersions)
            versions[held.Name] = held.Version;
        return request with { InitialVersions = versions };
    }

    public override XdsStep Receive(XdsRequest request) => Stream.Receive((DeltaRequest)request);

    public override Task WriteAsync(XdsResponse response)
    {
        var message = new DeltaDiscoveryResponse { TypeUrl = response.Type.Url(), Nonce = response.Nonce };
        foreach (XdsResource resource in response.Resources)
            message.Resources.Add(resource.Wrapped as NamedResource ?? Wrap(resource));
        message.RemovedResources.AddRange(response.Removed);
        return responses.WriteAsync(message);
    }

    /// <summary>Endpoints go to many streams at once. Others are rarely sent, and would keep their joined bytes.</summary>
    private static NamedResource Wrap(XdsResource resource)
    {
        var named = new NamedResource { Name = resource.Name, Version = resource.Version, Resource = Pack(resource) };
        if (resource.Type == XdsType.Endpoints)
            resource.Wrapped = named;
        return named;
    }
}

/// <summary>The state-of-the-world method. The bootstrap file of gRPC cannot set headers, so the node may have the token.</summary>
internal sealed class WorldWire(IAsyncStreamReader<DiscoveryRequest> requests, IServerStreamWriter<DiscoveryResponse> responses) : AdsWire
{
    public override WorldStream Stream { get; } = new();

    public override Task<bool> ReadAsync(CancellationToken cancellation) => requests.MoveNext(cancellation);

    public override XdsRequest Request() => new WorldRequest(requests.Current.TypeUrl)
    {
        Node = NodeOf(requests.Current.Node, takesToken: true),
        Nonce = requests.Current.ResponseNonce,
        Error = requests.Current.ErrorDetail?.Message,
        Names = requests.Current.ResourceNames,
    };

    public override XdsStep Receive(XdsRequest request) => Stream.Receive((WorldRequest)request);

    public override Task WriteAsync(XdsResponse response)
    {
        var message = new DiscoveryResponse { TypeUrl = response.Type.Url(), Nonce = response.Nonce, VersionInfo = response.Version };
        foreach (XdsResource resource in response.Resources)
            message.Resources.Add(Pack(resource));
        return responses.WriteAsync(message);
    }
}
