using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Proxy;
using Praetor.Core;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Core.Views.Topics;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.MeshTopics;

/// <summary>The topics of proxies and gRPC programs whose values have no file in this folder.</summary>
internal static class ProxyTopics
{
    /// <summary>The name of a subject follows.</summary>
    public const string AccessPath = "/v1/internal/mesh/access/";

    /// <summary>This header has the percent-encoded id of the proxy that sends a request.</summary>
    public const string ProxyHeader = "X-Praetor-Proxy";

    /// <summary>This header has its node, if that is not the agent's.</summary>
    public const string NodeHeader = "X-Praetor-Node";

    private static readonly SubscriptionPolicy s_access = SubscriptionPolicy.Shared.PolledEvery(TimeSpan.FromSeconds(1));

    /// <summary>An endpoint set that a layout names. Tokens share it only if a server lets them read the whole catalog.</summary>
    public static Topic<EndpointSet> Endpoints(string name, bool readsCatalog) => new(name, SubscriptionPolicy.Shared)
    {
        View = new(ViewKind.EndpointSet, name),
        FromState = static root => new((EndpointSet)root.Computed!),
        // Many writes to an instance leave its endpoint as it is.
        AreEqual = Enumerable.SequenceEqual,
        Sharing = readsCatalog ? Sharing.AcrossTokens : Sharing.ByToken,
        Accepts = readsCatalog ? static permissions => permissions.CatalogReadAll : null,
    };

    /// <summary>The intentions of a sidecar or a terminating gateway. Their route has no index.</summary>
    public static Topic<ProxyAccess> Access(AccessSubject subject) => new(AccessPath + Uri.EscapeDataString(subject.Name), s_access)
    {
        View = new(ViewKind.Access, subject.Name),
        FromState = static root => new((ProxyAccess)root.Computed!),
        FromBody = static body => ProxyAccess.Read(body.Span),
    };

    /// <summary>The discovery chain of a service that gRPC programs call.</summary>
    public static Topic<DiscoveryChain> Chain(string service) =>
        new($"/v1/discovery-chain/{Uri.EscapeDataString(service)}", SubscriptionPolicy.GrpcPrograms)
        {
            View = new(ViewKind.Chain, service),
            FromState = static root => (ServiceChain)root.Computed! is var found && found.Chain is { } chain
                ? new(chain)
                : new(new DatacenterFailure(found.Refusal)),
            FromBody = static body => ChainReader.Read(body.Span),
        };

    /// <summary>The names of the mesh gateways in a remote datacenter.</summary>
    public static Topic<string[]> MeshGateways(string datacenter) => new(datacenter, SubscriptionPolicy.LastGood)
    {
        Datacenter = datacenter,
        Path = new ApiQuery("/v1/catalog/services").With("dc", datacenter).With("filter", $"ServiceKind == \"{ServiceKinds.MeshGateway}\"")
            .ToString(),
        FromBody = static body =>
        {
            using var json = JsonDocument.Parse(body);
            return [.. json.RootElement.Members().Select(static member => member.Name)];
        },
    };

    /// <summary>A certificate's config entry, by <c>kind/name</c>. Both kinds have two fields: with PEM, or with names of files.</summary>
    public static Topic<ProxyCertificate> CertificateEntry(string id) =>
        new($"/v1/config/{ApiQuery.EscapePath(id)}", SubscriptionPolicy.LastGood)
        {
            // It may have a private key, which a token must not get from a request that it sent before it lost the permission.
            Sharing = Sharing.None,
            View = ViewTopic.Named(ViewKind.ConfigEntry, id),
            FromState = root => CertificateIn(root, id.Split('/', 2)),
            FromBody = static body =>
            {
                using var json = JsonDocument.Parse(body);
                return new ProxyCertificate(json.RootElement.Text("Certificate"), json.RootElement.Text("PrivateKey"));
            },
        };

    private static DatacenterAnswer<ProxyCertificate> CertificateIn(StateRoot root, string[] id) =>
        root.ConfigEntries.Find(id[0], id[1])?.Entry switch
        {
            InlineCertificate entry => new(new ProxyCertificate(entry.Certificate, entry.PrivateKey)),
            FileSystemCertificate entry => new(new ProxyCertificate(entry.Certificate, entry.PrivateKey)),
            _ => new(new DatacenterFailure($"Config entry not found for \"{id[0]}\" / \"{id[1]}\"", Rejection.NotFound)),
        };
}
