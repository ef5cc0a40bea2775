using System.Security.Cryptography;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Rates;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Writes plans as JSON. What is empty is left out.</summary>
public static class PlanJson
{
    /// <summary>Writes a plan as an object.</summary>
    public static void Write(GoJsonWriter json, ProxyPlan plan)
    {
        json.BeginObject();
        json.Member("Node"u8, plan.Node);
        json.Member("ID"u8, plan.Id);
        json.Member("Kind"u8, plan.Kind);
        json.Member("Service"u8, plan.Service);
        json.Member("Datacenter"u8, plan.Datacenter);
        json.Member("TrustDomain"u8, plan.TrustDomain);
        json.Member("Identity"u8, plan.Identity);
        json.Name("Roots"u8);
        json.StringListOrEmpty(plan.Roots);
        Items(json, "Peers"u8, plan.Peers, static (json, peer) =>
        {
            json.BeginObject();
            json.Member("Name"u8, peer.Name);
            json.Member("TrustDomain"u8, peer.TrustDomain);
            WriteTexts(json, "Roots"u8, peer.Roots);
            json.EndObject();
        });
        Items(json, "Listeners"u8, plan.Listeners, Write);
        Items(json, "Clusters"u8, plan.Clusters, Write);
        Items(json, "TokenProviders"u8, plan.TokenProviders, Write);
        json.MemberIfTrue("ExposesChecks"u8, plan.ExposesChecks);
        if (plan.AccessLogs is { } logs)
        {
            json.Name("AccessLogs"u8);
            json.BeginObject();
            json.MemberIfTrue("DisableListenerLogs"u8, logs.DisableListenerLogs);
            json.MemberIfNotEmpty("Type"u8, logs.Type);
            json.MemberIfNotEmpty("Path"u8, logs.Path);
            json.MemberIfNotEmpty("JSONFormat"u8, logs.JsonFormat);
            json.MemberIfNotEmpty("TextFormat"u8, logs.TextFormat);
            json.EndObject();
        }

        Part(json, "HTTP"u8, MeshHttp.Fields, plan.Http);
        json.MemberIfNotZero("MaxRequestHeadersKB"u8, plan.MaxHeadKb);
        json.MemberIfNotEmpty("PrometheusAddress"u8, plan.PrometheusAddress);
        if (plan.Envoy is { } envoy)
        {
            json.Name("Envoy"u8);
            Write(json, envoy);
        }

        if (plan.Problems.Count > 0)
            ProblemJson.Write(json, plan.Problems);
        json.EndObject();
    }

    /// <summary>Writes a provider of tokens as an object.</summary>
    public static void Write(GoJsonWriter json, JwtProvider provider)
    {
        json.BeginObject();
        provider.Kind.WriteMembers(json, provider);
        json.EndObject();
    }

    /// <summary>Writes the limits of an entrance as the only member of an object.</summary>
    public static void Write(GoJsonWriter json, InstanceRate rates)
    {
        json.BeginObject();
        Part(json, "RateLimit"u8, InstanceRate.Fields, rates);
        json.EndObject();
    }

    /// <summary>Writes endpoints as an array.</summary>
    internal static void Write(GoJsonWriter json, ReadOnlySpan<PlanEndpoint> endpoints)
    {
        json.BeginArray();
        foreach (PlanEndpoint endpoint in endpoints)
            Write(json, endpoint);
        json.EndArray();
    }

    /// <summary>Returns 128 bits of the hash of what is written, as text.</summary>
    internal static string HashOf(Action<GoJsonWriter> write) =>
        Convert.ToHexStringLower(SHA256.HashData(CompactJson.BytesOf(write)).AsSpan(0, 16));

    private static void Write(GoJsonWriter json, PlanEnvoy envoy)
    {
        json.BeginObject();
        json.Member("Config"u8, envoy.ConfigJson);
        Items(json, "Upstreams"u8, envoy.Upstreams, static (json, upstream) =>
        {
            json.BeginObject();
            json.Member("Listener"u8, upstream.Listener);
            json.MemberIfNotEmpty("Cluster"u8, upstream.Cluster);
            json.Member("Config"u8, upstream.ConfigJson);
            json.EndObject();
        });
        Items(json, "Extensions"u8, envoy.Extensions, Write);
        Items(json, "Called"u8, envoy.Called, static (json, called) =>
        {
            json.BeginObject();
            json.Member("Service"u8, called.Service);
            WriteTexts(json, "Clusters"u8, called.Clusters);
            Items(json, "Extensions"u8, called.Extensions, Write);
            json.EndObject();
        });
        Items(json, "Redirected"u8, envoy.Redirected, static (json, redirected) =>
        {
            json.BeginObject();
            json.Member("Address"u8, redirected.Address);
            json.Member("Upstream"u8, redirected.Upstream);
            json.MemberIfTrue("HasRules"u8, redirected.HasRules);
            json.EndObject();
        });
        Items(json, "CertificateFiles"u8, envoy.CertificateFiles, static (json, files) =>
        {
            json.BeginObject();
            json.Member("Name"u8, files.Name);
            json.Member("CertificateFile"u8, files.CertificateFile);
            json.Member("KeyFile"u8, files.KeyFile);
            json.EndObject();
        });
        json.MemberIfTrue("ValidatesClusters"u8, envoy.ValidatesClusters);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, EnvoyExtension extension)
    {
        json.BeginObject();
        json.Member("Name"u8, extension.Name);
        json.MemberIfTrue("Required"u8, extension.Required);
        json.MemberIfNotEmpty("Arguments"u8, extension.ArgumentsJson ?? "");
        json.MemberIfNotEmpty("ConsulVersion"u8, extension.ConsulVersion);
        json.MemberIfNotEmpty("EnvoyVersion"u8, extension.EnvoyVersion);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, PlanListener listener)
    {
        json.BeginObject();
        json.Member("Name"u8, listener.Name);
        json.MemberIfTrue("Inbound"u8, listener.IsInbound);
        json.MemberIfNotEmpty("Address"u8, listener.Address);
        json.MemberIfNotEmpty("SecondAddress"u8, listener.SecondAddress);
        json.MemberIfNotZero("Port"u8, listener.Port);
        json.MemberIfNotEmpty("SocketPath"u8, listener.SocketPath);
        json.MemberIfNotEmpty("SocketMode"u8, listener.SocketMode);
        json.MemberIfTrue("Transparent"u8, listener.IsTransparent);
        json.MemberIfNotZero("MaxConnections"u8, listener.MaxConnections);
        // Proxies of older releases skip these. They would wait without a limit for clients that are silent at first.
        Items<PlanEntrance>(json, "SharedEntrances"u8, [.. listener.Entrances.Where(listener.SharesPort)], Write);
        Items<PlanEntrance>(json, "Entrances"u8, [.. listener.Entrances.Where(entrance => !listener.SharesPort(entrance))], Write);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, PlanEntrance entrance)
    {
        json.BeginObject();
        WriteTexts(json, "ServerNames"u8, entrance.ServerNames);
        WriteTexts(json, "Addresses"u8, entrance.Addresses);
        json.MemberIfNotZero("DestinationPort"u8, entrance.DestinationPort);
        WriteTexts(json, "Sources"u8, entrance.Sources);
        json.MemberIfNotEmpty("Service"u8, entrance.Service);
        if (entrance.Tls is { } tls)
        {
            json.Name("TLS"u8);
            json.BeginObject();
            json.Member("Certificate"u8, tls.Certificate);
            json.MemberIfTrue("RequiresClient"u8, tls.RequiresClient);
            WriteTexts(json, "Peers"u8, tls.Peers);
            json.MemberIfTrue("OffersHTTP2"u8, tls.OffersHttp2);
            json.MemberIfTrue("NamesHosts"u8, tls.NamesHosts);
            Part(json, "Versions"u8, TlsSettings.Fields, tls.Versions);
            json.EndObject();
        }

        json.Member("Protocol"u8, entrance.Protocol);
        json.MemberIfNotZero("MaxRequestHeadersKB"u8, entrance.MaxHeadKb);
        if (entrance.Access is { } access)
        {
            json.Name("Access"u8);
            json.BeginObject();
            json.Member("AllowsByDefault"u8, access.AllowsByDefault);
            Items(json, "Intentions"u8, access.Intentions, static (json, intention) => intention.Write(json));
            json.EndObject();
        }

        Part(json, "RateLimit"u8, InstanceRate.Fields, entrance.RateLimit);
        if (entrance.TrustedProxies is { } trusted)
            Items(json, "TrustedProxies"u8, trusted, static (json, network) => json.String(network), isShownEmpty: true);
        json.MemberIfNotEmpty("Cluster"u8, entrance.Cluster);
        json.MemberIfTrue("ByServerName"u8, entrance.IsByServerName);
        Items(json, "Hosts"u8, entrance.Hosts ?? [], Write, isShownEmpty: entrance.Hosts is not null);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, PlanHost host)
    {
        json.BeginObject();
        WriteTexts(json, "Domains"u8, host.Domains);
        Part(json, "RequestHeaders"u8, HeaderChanges.Fields, host.RequestHeaders);
        Part(json, "ResponseHeaders"u8, HeaderChanges.Fields, host.ResponseHeaders);
        Items(json, "Routes"u8, host.Routes, Write);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, PlanRoute route)
    {
        json.BeginObject();
        Part(json, "Match"u8, RouteHttpMatch.Fields, route.Match);
        Part(json, "Settings"u8, RouteDestination.Fields, route.Settings);
        Duration(json, "RequestTimeout"u8, route.RequestTimeoutNs);
        Duration(json, "IdleTimeout"u8, route.IdleTimeoutNs);
        json.MemberIfTrue("RewritesHost"u8, route.RewritesHost);
        Part(json, "HashBalancer"u8, LoadBalancer.Fields, route.HashBalancer);
        Items(json, "Tokens"u8, route.Tokens, static (json, token) => IntentionJwt.Fields.Write(json, token, FieldStyle.Shown));
        json.MemberIfTrue("HasFallback"u8, route.HasFallback);
        Items(json, "Shares"u8, route.Shares, static (json, share) =>
        {
            json.BeginObject();
            json.Member("Cluster"u8, share.Cluster);
            json.Member("Weight"u8, share.Weight);
            Part(json, "RequestHeaders"u8, HeaderChanges.Fields, share.RequestHeaders);
            Part(json, "ResponseHeaders"u8, HeaderChanges.Fields, share.ResponseHeaders);
            json.EndObject();
        });
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, PlanCluster cluster)
    {
        json.BeginObject();
        json.Member("Name"u8, cluster.Name);
        json.Member("Protocol"u8, cluster.Protocol);
        Duration(json, "ConnectTimeout"u8, cluster.ConnectTimeoutNs);
        WriteTexts(json, "Members"u8, cluster.Members);
        json.MemberIfNotEmpty("SecondAddress"u8, cluster.SecondAddress);
        json.MemberIfNotEmpty("Query"u8, cluster.Query);
        if (cluster.Remote is { } remote)
        {
            json.Name("Remote"u8);
            json.BeginObject();
            json.Member("Datacenter"u8, remote.Datacenter);
            json.MemberIfNotEmpty("Service"u8, remote.Service);
            Part(json, "Subset"u8, ResolverSubset.Fields, remote.Subset);
            json.MemberIfNotEmpty("GatewayMode"u8, remote.GatewayMode);
            json.EndObject();
        }

        json.MemberIfTrue("OriginalDestination"u8, cluster.IsOriginalDestination);
        if (cluster.Tls is { } tls)
        {
            json.Name("TLS"u8);
            json.BeginObject();
            json.MemberIfNotEmpty("ServerName"u8, tls.ServerName);
            json.MemberIfNotEmpty("Certificate"u8, tls.Certificate);
            WriteTexts(json, "Identities"u8, tls.Identities);
            json.MemberIfNotEmpty("Peer"u8, tls.Peer);
            json.MemberIfNotEmpty("RootsFile"u8, tls.RootsFile);
            json.MemberIfNotEmpty("CertificateFile"u8, tls.CertificateFile);
            json.MemberIfNotEmpty("KeyFile"u8, tls.KeyFile);
            Part(json, "Versions"u8, TlsSettings.Fields, tls.Versions);
            json.EndObject();
        }

        Part(json, "LoadBalancer"u8, LoadBalancer.Fields, cluster.LoadBalancer);
        Part(json, "Limits"u8, UpstreamLimits.Fields, cluster.Limits);
        Part(json, "PassiveHealthCheck"u8, PassiveHealthCheck.Fields, cluster.PassiveHealthCheck);
        Items(json, "Endpoints"u8, cluster.Endpoints, Write);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, PlanEndpoint endpoint)
    {
        json.BeginObject();
        json.Member("Address"u8, endpoint.Address);
        json.MemberIfNotZero("Port"u8, endpoint.Port);
        json.Member("Healthy"u8, endpoint.IsHealthy);
        json.Member("Weight"u8, endpoint.Weight);
        json.EndObject();
    }

    private static void Duration(GoJsonWriter json, ReadOnlySpan<byte> name, long nanoseconds)
    {
        if (nanoseconds != 0)
            json.Member(name, GoDuration.Format(nanoseconds));
    }

    private static void WriteTexts(GoJsonWriter json, ReadOnlySpan<byte> name, IReadOnlyList<string> texts)
    {
        if (texts.Count == 0)
            return;
        json.Name(name);
        json.StringList(texts);
    }

    private static void Part<T>(GoJsonWriter json, ReadOnlySpan<byte> name, ObjectFields<T> fields, T? value) where T : class, new()
    {
        if (value is null)
            return;
        json.Name(name);
        fields.Write(json, value, FieldStyle.Shown);
    }

    private static void Items<T>(GoJsonWriter json, ReadOnlySpan<byte> name, IReadOnlyList<T> items, Action<GoJsonWriter, T> write, bool isShownEmpty = false)
    {
        if (items.Count == 0 && !isShownEmpty)
            return;
        json.Name(name);
        json.BeginArray();
        foreach (T item in items)
            write(json, item);
        json.EndArray();
    }
}
