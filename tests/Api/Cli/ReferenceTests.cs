using Praetor.Api.Cli;

namespace Praetor.Tests.Cli;

/// <summary>Every command of the command line reference with every flag of its own (cli 1, 7, 8, 9, 10, 11, 12, 13, acl 11). C, S, N, P stand for the groups of client flags (cli 4).</summary>
public sealed class ReferenceTests
{
    private const string S3 = " aws-access-key-id aws-secret-access-key aws-session-token aws-role-arn aws-role-session-name "
        + "aws-web-identity-token-file aws-sts-endpoint aws-s3-region aws-s3-endpoint aws-s3-force-path-style";

    private const string Client = "ca-file ca-path client-cert client-key http-addr tls-server-name token token-file";
    private const string Change = "dir dry-run format skip ssh timeout";
    private const string Server = "datacenter stale";

    /// <summary>Command | groups of flags | flags of its own.</summary>
    public static TheoryData<string, string, string> Commands { get; } = new()
    {
        { "acl", "group", "" },
        { "acl audit", "C S N", "" },
        { "acl auth-method", "group", "" },
        {
            "acl auth-method create", "C S N", "config description display-name format kubernetes-ca-cert kubernetes-host "
            + "kubernetes-service-account-jwt max-token-ttl meta name token-locality token-name-format type"
        },
        { "acl auth-method delete", "C S N", "name" },
        { "acl auth-method list", "C S N", "format meta" },
        { "acl auth-method read", "C S N", "format meta name" },
        {
            "acl auth-method update", "C S N", "config description display-name format kubernetes-ca-cert kubernetes-host "
            + "kubernetes-service-account-jwt max-token-ttl meta name no-merge token-locality token-name-format"
        },
        { "acl binding-rule", "group", "" },
        { "acl binding-rule create", "C S N", "bind-name bind-type bind-vars description format meta method selector" },
        { "acl binding-rule delete", "C S N", "id" },
        { "acl binding-rule list", "C S N", "format meta method" },
        { "acl binding-rule read", "C S N", "format id meta" },
        { "acl binding-rule update", "C S N", "bind-name bind-type bind-vars description format id meta no-merge selector" },
        { "acl bootstrap", "C S", "format" },
        { "acl explain", "C S N", "policy-id rules token-id" },
        { "acl policy", "group", "" },
        { "acl policy create", "C S N", "description format meta name rules valid-datacenter" },
        { "acl policy delete", "C S N", "id name" },
        { "acl policy list", "C S N", "format meta" },
        { "acl policy read", "C S N", "format id meta name" },
        { "acl policy update", "C S N", "description format id meta name no-merge rules valid-datacenter" },
        { "acl role", "group", "" },
        { "acl role create", "C S N", "description format meta name node-identity policy-id policy-name service-identity templated-policy templated-policy-file var" },
        { "acl role delete", "C S N", "id name" },
        { "acl role list", "C S N", "format meta" },
        { "acl role read", "C S N", "format id meta name" },
        { "acl role update", "C S N", "description format id meta name no-merge node-identity policy-id policy-name service-identity templated-policy templated-policy-file var" },
        { "acl set-agent-token", "C S", "" },
        { "acl templated-policy", "group", "" },
        { "acl templated-policy list", "C S N", "format" },
        { "acl templated-policy preview", "C S N", "file format meta name var" },
        { "acl templated-policy read", "C S N", "format meta name" },
        { "acl token", "group", "" },
        { "acl token clone", "C S N", "accessor-id description format id meta" },
        {
            "acl token create", "C S N", "accessor description expires-ttl format local meta node-identity policy-id "
            + "policy-name role-id role-name secret service-identity templated-policy templated-policy-file var"
        },
        { "acl token delete", "C S N", "accessor-id id" },
        { "acl token list", "C S N", "format meta" },
        { "acl token read", "C S N", "accessor-id expanded format id meta self" },
        {
            "acl token update", "C S N", "accessor-id append-node-identity append-policy-id append-policy-name append-role-id append-role-name append-service-identity append-templated-policy append-templated-policy-file description format id merge-node-identities "
            + "merge-policies merge-roles merge-service-identities meta node-identity policy-id policy-name replace-templated-policy replace-templated-policy-file role-id role-name service-identity var"
        },
        {
            "agent", "", "advertise advertise-wan allow-write-http-from alt-domain auto-reload-config bind bootstrap bootstrap-expect check_output_max_size client config-dir config-file config-format data-dir "
            + "datacenter default-query-time dev disable-host-node-id disable-keyring-file dns-port domain enable-local-script-checks enable-script-checks encrypt grpc-port grpc-tls-port hcl http-port https-port "
            + "join join-wan log-file log-json log-level log-rotate-bytes log-rotate-duration log-rotate-max-files max-query-time node node-id node-meta non-voting-server pid-file primary-gateway protocol "
            + "raft-protocol read-replica recursor rejoin retry-interval retry-interval-wan retry-join retry-join-wan retry-max retry-max-wan segment serf-lan-allowed-cidrs serf-lan-bind serf-lan-port "
            + "serf-wan-allowed-cidrs serf-wan-bind serf-wan-port server server-port syslog ui ui-content-path ui-dir"
        },
        { "catalog", "group", "" },
        { "catalog datacenters", "C S", "" },
        { "catalog nodes", "C S P", "detailed filter near node-meta service" },
        { "catalog services", "C S N", "node node-meta tags" },
        { "catalog sync", "C", "config-file status-addr" },
        { "config", "group", "" },
        { "config delete", "C S N", "cas filename kind modify-index name" },
        { "config list", "C S N", "filter kind" },
        { "config read", "C S N", "kind name" },
        { "config write", "C S N", "cas modify-index" },
        { "connect", "group", "" },
        { "connect ca", "group", "" },
        { "connect ca get-config", "C S", "" },
        { "connect ca set-config", "C S", "config-file force-without-cross-signing" },
        {
            "connect envoy", "C N", "address admin-access-log-path admin-bind bind-address bootstrap deregister-after-critical "
            + "enable-config-gen-logging envoy-binary envoy-ready-bind-address envoy-ready-bind-port envoy-version expose-servers gateway "
            + "grpc-addr grpc-ca-file grpc-ca-path ignore-envoy-compatibility mesh-gateway no-central-config node-name "
            + "omit-deprecated-tags prometheus-backend-port prometheus-ca-file prometheus-ca-path prometheus-cert-file "
            + "prometheus-key-file prometheus-scrape-path proxy-id register service sidecar-for wan-address"
        },
        { "connect explain", "C S", "format header method path probe" },
        { "connect expose", "C S", "host ingress-gateway port protocol service" },
        { "connect grpc-bootstrap", "C", "grpc-addr grpc-ca-file grpc-ca-path name" },
        {
            "connect proxy", "C S",
            "address bind-address deregister-after-critical drain-time expose-servers gateway listen log-json log-level "
            + "login-bearer-token-file login-method pod pod-addr pprof-addr probe proxy-id register register-id service service-addr "
            + "sidecar-for "
            + "status-addr tcp-idle-timeout upstream wan-address"
        },
        {
            "connect redirect-traffic", "C N", "consul-dns-ip consul-dns-port exclude-inbound-port exclude-outbound-cidr "
                + "exclude-outbound-port exclude-uid ipv6 netns node-name proxy-id proxy-inbound-port proxy-outbound-port proxy-uid"
        },
        { "debug", "C", "archive capture duration interval output since" },
        { "doctor", "C S", "format skip" },
        { "event", "C S", "name node service tag" },
        { "evict", "C", $"{Change} also id out" },
        { "exec", "C S", "node prefix service shell tag verbose wait wait-repl" },
        { "force-leave", "C P", "prune wan" },
        { "health", "C S", "peer" },
        { "info", "C", "" },
        {
            "init", "C",
            $"{Change} add-client add-server adopt also beside-package datacenter kubernetes readdress-server remove-server "
            + "replace-server servers sync"
        },
        { "intention", "group", "" },
        { "intention check", "C S N", "" },
        { "intention create", "C S N", "allow deny file meta replace" },
        { "intention delete", "C S N", "" },
        { "intention get", "C S N", "" },
        { "intention list", "C S N", "" },
        { "intention match", "C S N", "destination source" },
        { "join", "C P", "wan" },
        { "keygen", "", "" },
        { "keyring", "C", "install list list-primary local-only relay-factor remove use" },
        { "kv", "group", "" },
        { "kv delete", "C S N", "cas fence fence-key modify-index recurse" },
        { "kv export", "C S N", "at" },
        { "kv get", "C S N", "base64 detailed keys recurse separator" },
        { "kv history", "C S N", "" },
        { "kv import", "C S N", "create-only prefix" },
        { "kv put", "C S N", "acquire base64 cas fence fence-key flags modify-index release session ttl" },
        { "leave", "C", "" },
        { "lock", "C S", "child-exit-code monitor-retry n name pass-stdin shell timeout try verbose" },
        {
            "login", "C S N", "aws-access-key-id aws-auto-bearer-token aws-iam-endpoint aws-include-entity aws-region "
            + "aws-secret-access-key aws-server-id-header-value aws-session-token aws-sts-endpoint "
            + "bearer-token-file meta method token-sink-file type"
        },
        { "logout", "C S", "open-browser" },
        { "maint", "C", "disable enable reason service" },
        { "members", "C P", "detailed filter segment status wan" },
        {
            "migrate", "C S", "accept-losses back dry-run force from from-ca-file from-ca-path from-client-cert from-client-key "
            + "from-tls-server-name from-token from-token-file"
        },
        { "monitor", "C", "log-json log-level" },
        { "move", "group", "" },
        { "move finish", "C", "format give-up" },
        { "move rehearse", "C", "duration envoy-version format give-up" },
        { "move start", "C", "format" },
        { "move status", "C", "all format" },
        { "move switch", "C", "accept-losses envoy-version format give-up" },
        { "operator", "group", "" },
        { "operator autopilot", "group", "" },
        { "operator autopilot get-config", "C S", "" },
        {
            "operator autopilot set-config", "C S",
            "cleanup-dead-servers disable-upgrade-migration last-contact-threshold max-trailing-logs min-quorum redundancy-zone-tag server-stabilization-time upgrade-version-tag"
        },
        { "operator autopilot state", "C S", "format" },
        { "operator feature", "group", "" },
        { "operator feature get", "C S", "format" },
        { "operator feature list", "C S", "format" },
        { "operator feature set", "C S", "cas format" },
        { "operator raft", "group", "" },
        { "operator raft list-peers", "C S", "" },
        { "operator raft remove-peer", "C S", "address id" },
        { "operator raft transfer-leader", "C S", "id" },
        { "operator state", "group", "" },
        { "operator state heal", "C S", "" },
        { "operator state release", "C S", "" },
        { "operator usage", "group", "" },
        { "operator usage instances", "C S", "all-datacenters billable connect" },
        { "peering", "group", "" },
        { "peering delete", "C P", "name" },
        { "peering establish", "C P", "meta name peering-token" },
        { "peering exported-services", "C P", "format name" },
        { "peering generate-token", "C P", "format meta name server-external-addresses" },
        { "peering list", "C P", "format" },
        { "peering read", "C P", "format name" },
        { "reload", "C", "" },
        { "rotate", "group", "" },
        { "rotate abandon", "C", "dir format out" },
        { "rotate ca", "C", $"{Change} also id out prepare" },
        { "rotate gossip", "C", $"{Change} also id out" },
        { "rotate mesh-ca", "C S", "keep-active" },
        { "rotate status", "C", "dir format out" },
        { "rotate tokens", "C", $"{Change} all also id out" },
        { "rtt", "C", "wan" },
        { "services", "group", "" },
        { "services deregister", "C S N", "id" },
        { "services export", "C N", "consumer-partitions consumer-peers name" },
        { "services exported-services", "C S P", "filter format" },
        { "services imported-services", "C S P", "filter format" },
        { "services register", "C S N", "address id kind meta name port socket tag tagged-address" },
        { "snapshot", "group", "" },
        {
            "snapshot agent", "C S", "config-dir config-file deregister-after interval local-path local-scratch-path lock-key log-level "
            + "max-failures retain service syslog syslog-facility aws-iam-endpoint aws-s3-bucket aws-s3-key-prefix "
            + "aws-s3-static-snapshot-name aws-s3-server-side-encryption aws-s3-enable-kms aws-s3-kms-key" + S3
        },
        { "snapshot decode", "", "" },
        { "snapshot diff", "", "" },
        { "snapshot inspect", "", "format kvdepth kvdetails kvfilter" + S3 },
        { "snapshot restore", "C S", "accept-losses from-datacenter" + S3 },
        { "snapshot save", "C S", "append-filename" },
        { "tls", "group", "" },
        { "tls ca", "group", "" },
        { "tls ca create", "", "additional-name-constraint cluster-id common-name days domain name-constraint" },
        { "tls cert", "group", "" },
        { "tls cert create", "", "additional-dnsname additional-ipaddress ca cli client days dc domain key node server" },
        { "tls cert renew", "", "days dir" },
        { "top", "C S", "limit local views" },
        { "troubleshoot", "group", "" },
        { "troubleshoot ports", "", "host ports" },
        { "troubleshoot proxy", "C S", "envoy-admin-endpoint upstream-envoy-id upstream-ip" },
        { "troubleshoot upstreams", "C S", "envoy-admin-endpoint" },
        { "validate", "", "config-format quiet" },
        { "version", "", "format" },
        { "watch", "C S", "filter key name passingonly prefix service shell state tag type" },
    };

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_command_has_the_flags_of_the_reference(string path, string groups, string own)
    {
        CommandEntry? entry = ConsulCommands.Tree().Find(path);
        Assert.NotNull(entry);
        CliCommand command = entry.Create();
        Assert.Equal(groups == "group", command is GroupCommand);

        IEnumerable<string> expected = groups.Split(' ').SelectMany(static group => group switch { "C" => Client, "S" => Server, "N" => "namespace partition", "P" => "partition", _ => "" } is { Length: > 0 } flags
            ? flags.Split(' ')
            : []).Concat(own.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(expected.Order(StringComparer.Ordinal), command.Flags.Select(static flag => flag.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_table_knows_every_command_that_there_is()
    {
        IEnumerable<string> known = Commands.Select(static row => row.Data.Item1);
        Assert.Equal(All("").Order(StringComparer.Ordinal), known.Order(StringComparer.Ordinal));
        Assert.All(known, static path => Assert.Null(MissingCommands.Find(path.Split(' '))));
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task Each_command_explains_itself_and_its_flags(string path, string groups, string own)
    {
        var console = new TestConsole();
        Assert.Equal(0, await console.RunAsync([.. path.Split(' '), "-h"]));
        Assert.StartsWith($"Usage: consul {path}", console.Output, StringComparison.Ordinal);
        Assert.All(own.Split(' ', StringSplitOptions.RemoveEmptyEntries), flag => Assert.Matches($"\n  -{flag}(=<[a-z]+>)?\n     [A-Za-z]", console.Output));
        Assert.Equal(groups == "group", console.Output.Contains("\nSubcommands:\n", StringComparison.Ordinal));
    }

    public static TheoryData<string, string> CommandsThatRun { get; } = [.. Commands.Where(static row => row.Data.Item2 != "group").Select(static row => (row.Data.Item1, row.Data.Item3))];

    [Theory]
    [MemberData(nameof(CommandsThatRun))]
    public async Task A_flag_that_a_command_does_not_have_is_an_error(string path, string own)
    {
        var console = new TestConsole();
        // For these, 1 is an answer (mesh 13, cli 14).
        int code = path switch { "intention check" or "intention match" => 2, "doctor" or "health" => 3, _ => 1 };
        Assert.Equal(code, await console.RunAsync([.. path.Split(' '), "-no-such-flag"]));
        Assert.StartsWith("flag provided but not defined: -no-such-flag\nUsage:\n", console.Error, StringComparison.Ordinal);
        Assert.All(own.Split(' ', StringSplitOptions.RemoveEmptyEntries), flag => Assert.Matches($"\n  -{flag}( [a-z]+)?\n", console.Error));
    }

    private static IEnumerable<string> All(string path) => ConsulCommands.Tree().Below(path).SelectMany(below => All(below.Entry.Path).Prepend(below.Entry.Path));
}
