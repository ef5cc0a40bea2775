using System.Net;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.Config;

/// <summary>
/// The configuration as <c>agent/self</c> shows it under DebugConfig (http-agent 2.1): names that clients know, sorted; durations and addresses as text;
/// secrets as <c>hidden</c> whether they are set or not. A setting that is shown as it is names itself in its attribute.
/// </summary>
public static partial class DebugConfig
{
    private const string Hidden = "hidden";

    /// <summary>Writes one object.</summary>
    public static void Write(AgentConfig config, GoJsonWriter json)
    {
        ArgumentNullException.ThrowIfNull(json);
        var fields = new SortedList<string, object?>(StringComparer.Ordinal);
        AddDeclared(fields, config);
        AddGeneral(fields, config);
        AddAddresses(fields, config);
        AddCluster(fields, config);
        AddGroups(fields, config);
        json.Any(fields);
    }

    private static void AddGeneral(SortedList<string, object?> fields, AgentConfig config)
    {
        fields["BuildDate"] = BuildStamp.Current.Date;
        fields["CheckDeregisterIntervalMin"] = "1m0s";
        fields["CheckReapInterval"] = "30s";
        fields["Checks"] = config.Registrations.Checks.Select(check => (object?)check.Name).ToList();
        fields["DataDir"] = config.Keys.Text("data_dir");
        fields["DevMode"] = config.DevMode;
        fields["Revision"] = BuildStamp.Current.Commit;
        fields["Services"] = config.Registrations.Services.Select(service => (object?)service.Service.Name).ToList();
        fields["Version"] = ProductVersion.ConsulLevel;
        fields["VersionPrerelease"] = "";
    }

    private static void AddAddresses(SortedList<string, object?> fields, AgentConfig config)
    {
        var (addresses, ports) = (config.Addresses, config.Ports);
        fields["AdvertiseAddrLAN"] = addresses.Advertise.ToString();
        fields["AdvertiseAddrWAN"] = addresses.AdvertiseWan.ToString();
        fields["BindAddr"] = addresses.Bind.ToString();
        fields["ClientAddrs"] = addresses.Client.Select(address => (object?)address.ToString()).ToList();
        // DNS listens on both networks and is shown so.
        fields["DNSAddrs"] = addresses.Dns.SelectMany(listener => new object?[] { listener.ToUri(), listener.ToUri("udp") }).ToList();
        fields["GRPCAddrs"] = Listeners(addresses.Grpc);
        fields["GRPCTLSAddrs"] = Listeners(addresses.GrpcTls);
        fields["HTTPAddrs"] = Listeners(addresses.Http);
        fields["HTTPSAddrs"] = Listeners(addresses.Https);
        fields["RPCAdvertiseAddr"] = Tcp(addresses.RpcAdvertise);
        fields["RPCBindAddr"] = Tcp(new IPEndPoint(addresses.Bind, ports.Server));
        fields["SerfAdvertiseAddrLAN"] = Tcp(new IPEndPoint(addresses.Advertise, ports.SerfLan));
        fields["SerfAdvertiseAddrWAN"] = ports.SerfWan > 0 ? Tcp(new IPEndPoint(addresses.AdvertiseWan, ports.SerfWan)) : "";
        fields["SerfBindAddrLAN"] = Tcp(addresses.SerfLan);
        fields["SerfBindAddrWAN"] = addresses.SerfWan is { } wan ? Tcp(wan) : "";
        fields["TaggedAddresses"] = Map(addresses.Tagged);
    }

    private static void AddCluster(SortedList<string, object?> fields, AgentConfig config)
    {
        var cluster = config.Cluster;
        fields["EncryptKey"] = Hidden;
        AddGossip(fields, "GossipLAN", cluster.Lan);
        AddGossip(fields, "GossipWAN", cluster.Wan);
        fields["RetryJoinLAN"] = Texts(cluster.RetryJoin.Concat(cluster.RetryJoinCloud.Select(static _ => Hidden)));
        fields["RetryJoinWAN"] = Texts(cluster.RetryJoinWan.Concat(cluster.RetryJoinWanCloud.Select(static _ => Hidden)));
        fields["SerfAllowedCIDRsLAN"] = Networks(cluster.AllowedLan);
        fields["SerfAllowedCIDRsWAN"] = Networks(cluster.AllowedWan);
        var (raft, limits) = (config.Raft, config.Limits);
        fields["ConsulRaftElectionTimeout"] = Duration(raft.ElectionTimeout);
        fields["ConsulRaftHeartbeatTimeout"] = Duration(raft.HeartbeatTimeout);
        fields["ConsulRaftLeaderLeaseTimeout"] = Duration(raft.LeaderLease);
        fields["RPCProtocol"] = Number(config.Keys.Number("protocol", 2));
        fields["RPCRateLimit"] = Number(limits.RpcRate < 0 ? -1 : limits.RpcRate);
        fields["RaftProtocol"] = Number(3);
    }

    private static void AddGossip(SortedList<string, object?> fields, string pool, GossipSettings gossip)
    {
        fields[pool + "GossipInterval"] = Duration(gossip.GossipInterval);
        fields[pool + "GossipNodes"] = Number(gossip.GossipNodes);
        fields[pool + "ProbeInterval"] = Duration(gossip.ProbeInterval);
        fields[pool + "ProbeTimeout"] = Duration(gossip.ProbeTimeout);
        fields[pool + "RetransmitMult"] = Number(gossip.RetransmitMult);
        fields[pool + "SuspicionMult"] = Number(gossip.SuspicionMult);
    }

    private static void AddGroups(SortedList<string, object?> fields, AgentConfig config)
    {
        var (acl, dns, http, log, telemetry) = (config.Acl, config.Dns, config.Http, config.Log, config.Telemetry);
        fields["ACLInitialManagementToken"] = Hidden;
        fields["ACLResolverSettings"] = Object(
            ("ACLDefaultPolicy", acl.DefaultPolicy), ("ACLDownPolicy", acl.DownPolicy), ("ACLPolicyTTL", Duration(acl.PolicyTtl)),
            ("ACLRoleTTL", Duration(acl.RoleTtl)), ("ACLTokenTTL", Duration(acl.TokenTtl)), ("ACLsEnabled", acl.Enabled),
            ("Datacenter", config.Datacenter), ("EnterpriseMeta", Object()), ("NodeName", config.NodeName));
        fields["ACLTokens"] = Object(
            ("ACLAgentRecoveryToken", Hidden), ("ACLAgentToken", Hidden), ("ACLConfigFileRegistrationToken", Hidden),
            ("ACLDNSToken", Hidden), ("ACLDefaultToken", Hidden), ("ACLReplicationToken", Hidden), ("DataDir", config.DataDirectory),
            ("EnablePersistence", acl.EnableTokenPersistence), ("EnterpriseConfig", Object()));
        fields["DNSSOA"] = Object(("Expire", Number(dns.Soa.Expire)), ("Minttl", Number(dns.Soa.MinTtl)),
            ("Refresh", Number(dns.Soa.Refresh)), ("Retry", Number(dns.Soa.Retry)));
        fields["DNSServiceTTL"] = Object([.. dns.ServiceTtl.Select(pair => (pair.Key, (object?)Duration(pair.Value)))]);
        fields["AllowWriteHTTPFrom"] = Networks(http.AllowWriteFrom);
        fields["HTTPReadHeaderTimeout"] = Duration(http.Timeouts?.ReadHeader ?? default);
        fields["HTTPReadTimeout"] = Duration(http.Timeouts?.Read ?? default);
        fields["HTTPWriteTimeout"] = Duration(http.Timeouts?.Write ?? default);
        fields["HTTPIdleTimeout"] = Duration(http.Timeouts?.Idle ?? default);
        fields["UIConfig"] = Object(("ContentPath", http.UiContentPath), ("Dir", http.UiDirectory), ("Enabled", http.UiEnabled));
        fields["ConnectCAConfig"] = Object();
        fields["Logging"] = Object(
            ("EnableSyslog", log.Syslog), ("LogFilePath", log.File), ("LogJSON", log.Json), ("LogLevel", log.Level),
            ("LogRotateBytes", Number(log.RotateBytes)), ("LogRotateDuration", Duration(log.RotateDuration)),
            ("LogRotateMaxFiles", Number(log.RotateMaxFiles)), ("Name", ""), ("SyslogFacility", log.SyslogFacility));
        fields["TLS"] = Object(
            ("Domain", config.Dns.Domain), ("GRPC", Tls(config.Tls.Grpc)), ("HTTPS", Tls(config.Tls.Https)),
            ("InternalRPC", Tls(config.Tls.InternalRpc)), ("NodeName", config.NodeName), ("ServerMode", config.Server),
            ("ServerName", config.ServerName), ("VerifyServerHostname", config.Tls.VerifyServerHostname));
        fields["Telemetry"] = Object(
            ("DisableHostname", telemetry.DisableHostName), ("DogstatsdAddr", telemetry.DogstatsdAddress),
            ("DogstatsdTags", Texts(telemetry.DogstatsdTags)), ("EnableHostMetrics", telemetry.OfHost),
            ("FilterDefault", telemetry.FilterDefault), ("MetricsPrefix", telemetry.Prefix),
            ("PrometheusOpts", Object(("Expiration", Duration(telemetry.PrometheusRetention)))),
            ("RetryFailedConfiguration", telemetry.RetryFailedConnection), ("StatsdAddr", telemetry.StatsdAddress),
            ("StatsiteAddr", telemetry.StatsiteAddress));
    }

    // The JSON writer takes every number as a double; all of these are exact in it.
    private static object Number(double value) => value;

    private static string Duration(TimeSpan value) => GoDuration.Format(GoDuration.FromTimeSpan(value));

    private static string Tcp(IPEndPoint address) => $"tcp://{address}";

    private static List<object?> Texts(IEnumerable<string> values) => [.. values];

    private static List<object?> Listeners(IEnumerable<ListenAddress> listeners) => [.. listeners.Select(listener => listener.ToUri())];

    private static SortedList<string, object?> Map(IReadOnlyDictionary<string, string> map)
    {
        var sorted = new SortedList<string, object?>(StringComparer.Ordinal);
        foreach (var (key, value) in map)
            sorted[key] = value;
        return sorted;
    }

    private static SortedList<string, object?> Tls(TlsInterfaceSettings tls) => Object(
        ("CAFile", tls.CaFile), ("CAPath", tls.CaPath), ("CertFile", tls.CertFile), ("CipherSuites", Texts(tls.CipherSuites)),
        ("KeyFile", Hidden), ("TLSMinVersion", tls.MinVersion), ("UseAutoCert", tls.UseAutoCert), ("VerifyIncoming", tls.VerifyIncoming),
        ("VerifyOutgoing", tls.VerifyOutgoing));

    private static List<object?> Networks(IReadOnlyList<IPNetwork> networks)
    {
        var texts = new List<object?>(networks.Count);
        foreach (var network in networks)
            texts.Add(network.ToString());
        return texts;
    }

    private static SortedList<string, object?> Object(params (string Name, object? Value)[] members)
    {
        var sorted = new SortedList<string, object?>(StringComparer.Ordinal);
        foreach (var (name, value) in members)
            sorted[name] = value;
        return sorted;
    }
}
