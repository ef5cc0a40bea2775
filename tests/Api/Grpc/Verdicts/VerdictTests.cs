using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Mesh.Entries;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Verdicts;

/// <summary>Takes what Envoy 1.36 and 1.40 have judged through the translation. The first row of the file explains the others.</summary>
public sealed class VerdictTests
{
    private const string Field = "x-verdict";

    private static readonly Dictionary<string, string>[] s_rows = JsonSerializer.Deserialize<Dictionary<string, string>[]>(
        File.ReadAllText(Repository.PathOf("tests/Api/Grpc/Verdicts/envoy-verdicts.json")))!;

    public static TheoryData<string> Kinds => [.. s_rows.Skip(1).Select(static row => row["kind"]).Distinct()];

    [Slow]
    [Theory]
    [MemberData(nameof(Kinds))]
    public void No_input_is_sent_to_a_version_that_refuses_it(string kind) => Assert.Empty(
        from each in Inputs(kind, isTaken: false).Concat(kind == "format" ? WithLengths() : [])
        from version in each.Versions.Append("")
        where IsSent(kind, each.Input, version)
        select $"{version}: {each.Input[..Math.Min(each.Input.Length, 80)]}");

    /// <summary>Shows that the test above can see an input of each kind. Two kinds have no ordinary input among the verdicts.</summary>
    [Slow]
    [Theory]
    [MemberData(nameof(Kinds))]
    public void Inputs_that_Envoy_takes_are_sent(string kind) => Assert.True(kind switch
    {
        "format-log" => IsSent(kind, "%DURATION%", ""),
        "header-remove" => IsSent(kind, "x-a", ""),
        _ => Inputs(kind, isTaken: true).Any(each => each.Versions.All(version => IsSent(kind, each.Input, version))),
    });

    [Theory]
    [InlineData("regex", @"/u/[\p{L}\p{N}]{1,350}", "1.36.4")]
    [InlineData("regex", @"\pL{400}", "1.36.4")]
    [InlineData("regex", @"\x{10FFFF}", "1.36.4")]
    [InlineData("regex", @"/u/[\p{L}\p{N}]{1,1000}", "1.40.2")]
    [InlineData("regex", @"\Q\x{400}\E.{1,1000}\w{1,1000}", "")]
    [InlineData("certificate", "-newkey ed25519", "")]
    [InlineData("certificate", "-newkey ec -pkeyopt ec_paramgen_curve:P-521 -subj /O=x -addext subjectAltName=IP:127.0.0.1", "")]
    public void What_is_close_to_a_refusal_is_sent(string kind, string input, string version) => Assert.True(IsSent(kind, input, version));

    [Theory]
    [InlineData(@"(?:a(\pL|b){20}){25}", "1.36.4")]
    [InlineData(@"[^\pM]{1000}", "1.36.4")]
    [InlineData(@"\pL{500,}", "1.38.0")]
    [InlineData(@"[\x{400}-\x{4FF}]", "1.38.0")]
    [InlineData("[\\xE0-\u00ff]", "1.40.2")]
    public void Other_expressions_of_the_refused_kinds_are_not_sent(string input, string version) =>
        Assert.False(IsSent("regex", input, version));

    private static IEnumerable<(string Input, string[] Versions)> Inputs(string kind, bool isTaken) =>
        from row in s_rows
        where row["kind"] == kind
        let versions = ((string[])["1.36", "1.40"]).Where(each => row[each] == "ok" == isTaken).Select(each => s_rows[0][each]).ToArray()
        where versions.Length > 0
        from input in kind == "format-each" ? row["input"].Split(' ') : [row["input"]]
        select (Expanded(input), versions);

    private static string Expanded(string input) => Regex.Replace(input, "\u00ab(.+?)\u00d7([0-9]+)\u00bb", static found =>
        string.Concat(Enumerable.Repeat(found.Groups[1].Value, int.Parse(found.Groups[2].Value, CultureInfo.InvariantCulture))));

    /// <summary>An operator with only a length is refused, unless a row has it.</summary>
    private static IEnumerable<(string Input, string[] Versions)> WithLengths() => s_rows.Select(static row => row["input"])
        .Where(static input => Regex.IsMatch(input, "^%[A-Z_0-9]+%$")).Select(static input => input[..^1] + ":5%")
        .Except(s_rows.Select(static row => row["input"])).Select(static input => (input, new[] { s_rows[0]["1.40"] }));

    private static bool IsSent(string kind, string input, string version)
    {
        string text = JsonSerializer.Serialize(input);
        IEnumerable<JsonNode> Routed(string route, string field) => Sent(Router(Sidecar(), route), version).All(field);
        string Change(string members) => $"'Destination':{{'RequestHeaders':{{{members}}}}}";
        string Match(string list) => $"'Match':{{'HTTP':{{'{list}':[{{'Name':{text},'Present':true}}]}}}}";

        return kind switch
        {
            "format" or "format-each" => HasOperator(InHeaders(input, version).Concat(InLogs(input, version))),
            "format-header" => HasOperator(InHeaders(input, version)),
            "format-log" => HasOperator(InLogs(input, version)),
            "header-name" => Sent(WithHeader(input, "v"), version).All("key").Texts().Contains(input),
            "header-value" => InHeaders(input, version).Contains(input),
            "header-remove" => Routed(Change($"'Remove':[{text}]"), "requestHeadersToRemove").Texts().Contains(input),
            "header-count" => int.Parse(input, CultureInfo.InvariantCulture) is var count
                && Routed(Change($"'Add':{{{string.Join(',', Enumerable.Range(1, count - 1).Select(static n => $"'x{n}':'v'"))}}},"
                    + "'Set':{'x':'v'}"), "requestHeadersToAdd").Count() == count,
            "header-match" => Sent(
                Router(Sidecar(), Match("Header")).Intentions(Deny($"'Header':[{{'Name':{text},'Exact':'v'}}]")), version)
                .All("name").Texts().Contains(input),
            "query-name" => Routed(Match("QueryParam"), "name").Texts().Contains(input),
            "regex" => IsExpressionSent(input, version),
            "domains" => AreListsSent(input, version, "virtualHosts", "domains", static (entrance, lists) =>
                [entrance with { Hosts = [.. lists.Select(list => entrance.Hosts![0] with { Domains = list })] }]),
            "server-names" => AreListsSent(input, version, "filterChainMatch", "serverNames", static (entrance, lists) =>
                [.. lists.Select(list => entrance with { ServerNames = list })]),
            "certificate" => AreCertificatesSent(version, Certificate(input)),
            "certificate-set" => AreCertificatesSent(version, Certificates(input)),
            "cipher-suites" => IsSettingSent("CipherSuites", "cipherSuites", input, version),
            "curves" => IsSettingSent("ECDHCurves", "ecdhCurves", input, version),
            _ => throw new ArgumentException(kind),
        };
    }

    private static Scene Sidecar() => Scene.Sidecar().Speaks("http");

    private static Scene Router(Scene scene, string route) => scene.Entry("service-router", "db", $"'Routes':[{{{route}}}]");

    private static string Deny(string test) =>
        $"{{'Name':'a','Permissions':[{{'Action':'deny','HTTP':{{{test}}}}},{{'Action':'allow','HTTP':{{'Methods':['GET']}}}}]}}";

    /// <summary>Each is optional, so that the fault of one hides no other.</summary>
    private static Scene Extended(Scene scene, params (string Name, string Config)[] extensions) => scene.Proxy(proxy => proxy with
    {
        EnvoyExtensions = [.. extensions.Select(static each =>
            new EnvoyExtension($"builtin/{each.Name}", false, Scene.Json($"{{'Config':{{{each.Config}}}}}"), "", ""))],
    });

    private static string Service(string kind, string members) => $"'{kind}Service':{{'Target':{{'URI':'127.0.0.1:1'}},{members}}}";

    private static Scene WithHeader(string name, string value)
    {
        (name, value) = (JsonSerializer.Serialize(name), JsonSerializer.Serialize(value));
        string list = $"[{{'Key':{name},'Value':{value}}}]", map = $"{{{name}:{value}}}";
        return Extended(
            Router(Sidecar(), $"'Destination':{{'RequestHeaders':{{'Set':{map}}},'ResponseHeaders':{{'Add':{map}}}}}"),
            ("ext-authz", Service("Http", $"'AuthorizationRequest':{{'HeadersToAdd':{list}}}")),
            ("ext-authz", Service("Grpc", $"'InitialMetadata':{list}")),
            ("otel-access-logging", Service("Grpc", $"'InitialMetadata':{list}")));
    }

    private static IEnumerable<string> InHeaders(string value, string version) => Sent(WithHeader(Field, value), version).All("key")
        .Where(static key => key.ToString() == Field).Select(static key => (string?)key.Parent!["value"] ?? "");

    private static IEnumerable<string> InLogs(string format, string version)
    {
        string text = JsonSerializer.Serialize(format), collector = $"'Body':{text},{Service("Grpc", "'Authority':'a'")}";
        Scene Logging(string json, string plain) =>
            Sidecar().Proxy(proxy => proxy with { AccessLogs = new(true, false, "", "", json, plain) });
        JsonObject[] made = Sent(Extended(Logging($"{{\"{Field}\":{text}}}", ""), ("otel-access-logging", collector)), version);
        return [.. made.All(Field).Texts(), .. made.All("stringValue").Texts(), .. Sent(Logging("", format), version).All("logFormat")
            .SelectMany(static each => each.All("inlineString")).Texts()];
    }

    /// <summary>PROTOCOL is the one good operator that refused inputs have, too.</summary>
    private static bool HasOperator(IEnumerable<string> sent) =>
        sent.Any(static each => Regex.Replace(each, "%%|%PROTOCOL%", "").Contains('%'));

    /// <summary>A deny has the expression in a wider form, and only then a test of the path.</summary>
    private static bool IsExpressionSent(string input, string version)
    {
        string text = JsonSerializer.Serialize(input);
        Scene scene = Router(Sidecar(), $"'Match':{{'HTTP':{{'PathRegex':{text}}}}}").Intentions(Deny($"'PathRegex':{text}"));
        string authorizer = Service("Http", $"'AuthorizationRequest':{{'AllowedHeaders':[{{'SafeRegex':{text}}}]}}");
        JsonObject[] made = Sent(Extended(scene, ("ext-authz", authorizer)), version);
        return made.All("regex").Texts().Contains(input) || made.All("urlPath").Any();
    }

    private static bool AreListsSent(
        string input, string version, string owner, string field, Func<PlanEntrance, string[][], PlanEntrance[]> change)
    {
        string[][] lists = JsonSerializer.Deserialize<string[][]>(input)!;
        Scene scene = GatewayScenes.All["Api/hosts"]().Completed(plan =>
            plan with { Listeners = [plan.Listeners[0] with { Entrances = change(plan.Listeners[0].Entrances[0], lists) }] });
        return Sent(scene, version).All(owner).Select(each => string.Join(' ', each.All(field)))
            .SequenceEqual(lists.Select(static list => string.Join(' ', list)), StringComparer.OrdinalIgnoreCase);
    }

    private static bool AreCertificatesSent(string version, params ProxyCertificate[] given)
    {
        ProxySetup setup = GatewayScenes.All[given.Length == 1 ? "Api/certificate" : "Api/certificates"]().Setup();
        var held = setup.Certificates.ToDictionary();
        foreach ((int index, ProxyCertificate each) in given.Index())
            held[$"inline-certificate/{"ab"[index]}"] = each;
        string[] sent = Sent(setup with { Certificates = held }, version).All("inlineString").Texts();
        return given.All(each => sent.Contains(each.ChainPem));
    }

    /// <summary>These lists are fixed, so the write refuses what is wrong. Each is tried with Envoy's name and with IANA's.</summary>
    private static bool IsSettingSent(string setting, string field, string input, string version)
    {
        string iana = Regex.Replace(input, "(?:((?:EC)?DHE)-([A-Z]+)-)?AES([0-9]+)(-GCM)?-", static found =>
            $"TLS_{(found.Groups[1].Success ? $"{found.Groups[1]}_{found.Groups[2]}" : "RSA")}_WITH_AES_{found.Groups[3]}_"
            + (found.Groups[4].Success ? "GCM_" : "CBC_"));
        return ((string[])[input, iana]).Select(each => $"'TLS':{{'Incoming':{{'{setting}':{JsonSerializer.Serialize(each.Split(','))}}}}}")
            .Where(static members => EntryTexts.Refusal("mesh", members) is null)
            .Any(members => string.Join(',', Sent(Scene.Sidecar().Entry("mesh", "mesh", members), version).All(field)) == input);
    }

    private static ProxyCertificate[] Certificates(string set)
    {
        ProxyCertificate one = Certificate("-newkey rsa:2048");
        ProxyCertificate other = Certificate(set.Contains("3072") ? "-newkey rsa:3072" : "-newkey ec -pkeyopt ec_paramgen_curve:P-256");
        return set.StartsWith("key of another", StringComparison.Ordinal) ? [one with { KeyPem = Certificate("-newkey rsa:2048").KeyPem }]
            : [one, set == "the same twice" ? one : other];
    }

    private static ProxyCertificate Certificate(string arguments)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/openssl") && OperatingSystem.IsLinux(), "needs openssl");
        using Process openssl = Process.Start(new ProcessStartInfo(
            "/usr/bin/openssl", $"req -x509 -nodes -subj /CN=a.test -keyout - {arguments}")
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        openssl.BeginErrorReadLine();
        string both = openssl.StandardOutput.ReadToEnd();
        int at = both.IndexOf("-----BEGIN CERTIFICATE", StringComparison.Ordinal);
        return new ProxyCertificate(both[at..], both[..at]);
    }

    private static JsonObject[] Sent(Scene scene, string version) => Sent(scene.Setup(), version);

    private static JsonObject[] Sent(ProxySetup setup, string version)
    {
        EnvoyResources made = ProxyResources.Of(setup, version);
        EnvoyPatches.Apply(made, setup.Plan.Envoy!, new PatchedProxy(setup.Plan.Kind, setup.Plan.Service, version, "1.21.4"));
        return [.. made.Listeners, .. made.Routes, .. made.Clusters, .. made.Secrets];
    }
}
