using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Http.Agent;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Txn;
using Praetor.Api.Shapes;
using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.Import;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;
using Praetor.Tests.Support;

namespace Praetor.Tests.Shapes;

/// <summary>
/// Sends random records through each of their mappings. <c>Reference/record-mappings.txt</c> has a digest of the results, taken from
/// mappings that were written by hand. Each run leaves the results beside the test program, to compare those of two commits.
/// </summary>
public partial class PinnedMappingTests
{
    private const int Seeds = 64;

    private static readonly Dictionary<string, Func<IEnumerable<string>>> s_mappings = new(OtherRecords())
    {
        ["stored.node"] = () => Stored<NodeRecord>(CatalogCodec.Write, CatalogCodec.ReadNode),
        ["stored.service"] = () => Stored<ServiceRecord>(CatalogCodec.Write, CatalogCodec.ReadService),
        ["stored.check"] = () => Stored<CheckRecord>(CatalogCodec.Write, CatalogCodec.ReadCheck),
        ["answer.node"] = () => Each(Node),
        ["answer.service"] = () => Each(Service),
        ["answer.registered"] = () => Each(Answer<ServiceRecord>(CatalogJson.RegisteredService)),
        ["answer.txn-service"] = () => Each(Answer<ServiceRecord>(static (json, it) => CatalogJson.NodeService(json, it, it.Tags, 7))),
        ["answer.service-node"] = () => Each(ServiceNode),
        ["answer.check"] = () => Each(Check),
        ["answer.txn-check"] = () => Each(Answer<CheckRecord>(static (json, it) => CatalogJson.HealthCheck(json, it, it.ServiceTags))),
        ["answer.agent-service"] = () => Each(AgentService),
        ["answer.agent-check"] = () => Each(Answer<CheckRecord>(AgentJson.ServiceCheck)),
        ["body.service"] = () => Read(seed => $$"""{"Service":{{Without(Service(seed), "Lease")}}}""", Registration),
        ["body.check"] = () => Read(seed => $$"""{"Check":{{Check(seed)}}}""", Registration),
        ["body.txn-node"] = () => Read(
            seed => $$$"""[{"Node":{"Verb":"get","Node":{{{Without(Node(seed), "Lease")}}}}}]""",
            static body => TxnBody.Read(Bytes(body), 100, "dc1").Ops.Select(static op => op.Node)),
        ["body.agent-service"] = () => Read(
            seed => Definition(seed, """
                "Token":"t","Check":{"TTL":"1s"},"Checks":[{}],"Connect":{"Native":true,"SidecarService":{"Token":"s","Connect":{}}}
                """),
            static body => AgentBodies.ReadService(Bytes(body))),
        ["body.service-check"] = () => Read(
            seed => $$"""{"Check":{{Without(Spec(seed), "Token")}}}""", static body => AgentBodies.ReadService(Bytes(body)).Checks),
        ["body.node-check"] = () => Read(
            seed => Renamed(Without(Spec(seed), "ProxyHTTP", "ProxyGRPC"), "CheckID", "ID"),
            static body => CheckSpecBodies.ReadOfNode(Bytes(body))),
        ["body.names"] = () =>
            from name in "ID CheckID Token Args Name Service Node ProxyHTTP ProxyGRPC PeerName Lease CreateIndex ModifyIndex".Split(' ')
            from member in new[] { $$"""{"{{name}}":"x"}""", $$"""{"{{name}}":["x"]}""" }
            from result in new[]
            {
                Result(member, static body => CheckSpecBodies.ReadOfNode(Bytes(body))),
                Result(member, static body => AgentBodies.ReadService(Bytes(body))),
                Result($$"""{"Check":{{member}}}""", static body => AgentBodies.ReadService(Bytes(body))),
                Result($$"""{"Service":{{member}}}""", Registration),
            }
            select result,
        ["file.service"] = () => Each(ServiceFile).Concat(Read(ServiceFile, FromServiceFile)),
        ["file.service-of-consul"] = () => Read(seed => $$"""{"Service":{{Service(seed)}}}""", FromServiceFile),
        ["file.check"] = () => Each(CheckFile).Concat(Read(CheckFile, FromCheckFile)),
        ["file.check-of-consul"] = () => Read(
            seed => $$"""{"Check":{"CheckID":"c"},"ChkType":{{SpecFile(seed).Replace("Ticks", "", StringComparison.Ordinal)}}}""",
            FromCheckFile),
        ["import.node"] = () => Imported(seed => Renamed(Node(seed), "Meta", "NodeMeta"), CatalogRecords.Node),
        ["import.service"] = () => Imported(Service, static from => CatalogRecords.Service("n", from)),
        ["import.check"] = () => Imported(
            seed => DurationText().Replace(Check(seed), ":5000000000"), static from => CatalogRecords.Check("n", from)),
        ["config.service"] = () => Configured(seed => Renamed(Service(seed), "Service", "Name"), ServiceBlock.Read),
        ["config.check"] = () => Configured(seed => Renamed(Renamed(Spec(seed), "CheckID", "ID"), "ScriptArgs", "Args"), CheckBlock.Read),
        ["filter.node"] = () => Filtered(Node, CatalogSelectors.Node, RandomRecords.Of<NodeRecord>),
        ["filter.service"] = () => Filtered(Service, CatalogSelectors.NodeService, RandomRecords.Of<ServiceRecord>),
        ["filter.check"] = () => Filtered(Check, CatalogSelectors.HealthCheck, RandomRecords.Of<CheckRecord>),
        ["filter.service-node"] = () => Filtered(ServiceNode, CatalogSelectors.ServiceNode,
            static seed => new ServiceNodeRow(RandomRecords.Of<NodeRecord>(seed), RandomRecords.Of<ServiceRecord>(seed))),
    };

    private delegate T Decode<T>(ref FieldReader reader, bool withIndexes);

    public static TheoryData<string> Mappings => [.. s_mappings.Keys];

    private static Func<int, string> Node => Answer<NodeRecord>(CatalogJson.Node);

    private static Func<int, string> Service => Answer<ServiceRecord>(CatalogJson.NodeService);

    private static Func<int, string> Check => Answer<CheckRecord>(CatalogJson.HealthCheck);

    [Slow]
    [Theory]
    [MemberData(nameof(Mappings))]
    public void A_mapping_gives_the_pinned_results(string mapping)
    {
        byte[] results = Bytes(string.Join('\n', s_mappings[mapping]()));
        string path = Path.Join(Directory.CreateDirectory(Path.Join(AppContext.BaseDirectory, "mappings")).FullName, mapping);
        File.WriteAllBytes(path, results);
        string line = $"{mapping} {Convert.ToHexStringLower(SHA256.HashData(results))}";
        Assert.True(File.ReadLines(Repository.PathOf("tests/Reference/record-mappings.txt")).Contains(line), $"{path} gives: {line}");
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static IEnumerable<string> Each(Func<int, string> write) => Enumerable.Range(0, Seeds).Select(write);

    private static Func<int, string> Answer<T>(Action<GoJsonWriter, T> write) =>
        seed => CompactJson.Of(json => write(json, RandomRecords.Of<T>(seed)));

    private static string ServiceNode(int seed) =>
        Answer<ServiceRecord>((json, service) => CatalogJson.ServiceNode(json, RandomRecords.Of<NodeRecord>(seed), service))(seed);

    private static string AgentService(int seed) => Answer<ServiceRecord>((json, service) => AgentJson.Service(json,
        new LocalService { Record = seed % 2 == 0 ? service with { Kind = ServiceKinds.ConnectProxy } : service },
        seed % 3 == 0 ? "" : "dc1", seed % 5 == 0 ? "" : "hash"))(seed);

    private static string Definition(int seed, string more) =>
        $"{Renamed(Without(AgentService(seed), "ContentHash", "Datacenter", "Connect"), "Service", "Name")[..^1]},{more}}}";

    private static string ServiceFile(int seed) =>
        Encoding.UTF8.GetString(AgentFiles.Encode(new StoredService(RandomRecords.Of<ServiceRecord>(seed), "token", IsSidecar: false)));

    private static string CheckFile(int seed) => Encoding.UTF8.GetString(
        AgentFiles.Encode(new StoredCheck(RandomRecords.Of<CheckRecord>(seed), RandomRecords.Of<CheckSpec>(seed), "token")));

    private static string SpecFile(int seed) => Encoding.UTF8.GetString(AgentFiles.EncodeSpec(RandomRecords.Of<CheckSpec>(seed)));

    private static string Spec(int seed) => Ticks().Replace(SpecFile(seed), "\":\"$1ns\"");

    private static string Without(string json, params string[] names) => Document.Renamed(json, name => names.Contains(name) ? null : name);

    private static string Renamed(string json, string from, string to) => Document.Renamed(json, name => name == from ? to : name);

    private static object Registration(string body) => CatalogBodies.ReadRegister(Bytes(body));

    private static object FromServiceFile(string file) => AgentFiles.DecodeService(Bytes(file));

    private static object FromCheckFile(string file) => AgentFiles.DecodeCheck(Bytes(file));

    private static IEnumerable<string> Read(Func<int, string> write, Func<string, object> read) =>
        Each(write).Concat(Document.Variants(write(0))).Select(document => Result(document, read));

    private static string Result(string document, Func<string, object> read)
    {
        try
        {
            return RandomRecords.Describe(read(document));
        }
        catch (GoJsonException refusal)
        {
            return refusal.ClientText;
        }
        catch (InvalidDataException failure)
        {
            return failure.Message;
        }
        catch (Exception failure) when (AgentFiles.IsMalformed(failure))
        {
            // The texts of .NET may change with its version.
            return "malformed";
        }
    }

    private static IEnumerable<string> Stored<T>(Action<FieldWriter, T, bool> write, Decode<T> read) where T : notnull =>
        Enumerable.Range(0, Seeds).SelectMany(seed =>
        {
            bool withIndexes = seed % 3 != 1;
            byte[] bytes = FieldWriter.ToBytes(writer => write(writer, RandomRecords.Of<T>(seed), withIndexes));
            IEnumerable<byte[]> damaged = Enumerable.Range(0, seed == 0 ? bytes.Length : 0)
                .SelectMany(at => new byte[][] { bytes[..at], [.. bytes[..at], 2, .. bytes[(at + 1)..]] });
            return damaged.Prepend(bytes).Select(each => Result("", _ =>
            {
                var reader = new FieldReader(each);
                return new object[] { read(ref reader, withIndexes), reader.Rest.Length };
            })).Prepend(Convert.ToHexString(bytes));
        });

    private static IEnumerable<string> Imported(Func<int, string> write, Func<PackMap, object> read) => Read(write, document =>
    {
        try
        {
            var from = PackMap.Of(Document.ToPack(JsonElement.Parse(document)));
            List<object> results = [read(from)];
            PackMap.FindUnread(from, results.Add);
            return results;
        }
        catch (FormatException refusal)
        {
            // An import refuses in its own words.
            throw new InvalidDataException(refusal.Message, refusal);
        }
    });

    private static IEnumerable<string> Configured(Func<int, string> write, Func<ConfigValue, ConfigReader, object> read) => Read(
        seed => Document.Renamed(write(seed), Document.WithUnderscores),
        document => read(Document.ToConfig(JsonElement.Parse(document)),
            new ConfigReader(ConfigValue.NewObject(), devMode: false, new HostFacts("host", static () => []), [])));

    /// <summary>Asks for every member of an answer, and matches several records.</summary>
    private static IEnumerable<string> Filtered<T>(Func<int, string> write, SelectorSchema<T> schema, Func<int, T> make)
    {
        T[] records = [.. Enumerable.Range(0, Seeds).Select(make)];
        return
            from member in Document.Paths(JsonElement.Parse(write(0))).Concat(Document.Paths(JsonElement.Parse(Unshown)))
            let value = member.Value.ValueKind is JsonValueKind.Object or JsonValueKind.Array ? "0" : member.Value.ToString()
            let path = member.Path
            from expression in new[] { $"{path} == `{value}`", $"{path} != 0", $"{path} is empty", $"t1 in {path}" }
            select Filter.TryCompile(expression, schema, out Filter<T>? filter, out FilterRefusal? refusal)
                ? $"{expression}: {string.Concat(records.Select(record => filter.Matches(record) ? '1' : '0'))}"
                : refusal.Text;
    }

    private static string Unshown => """{"Node":"","Partition":"","Name":"","GivenPort":0,"ConnectNative":true}""";

    [GeneratedRegex("""Ticks":(-?\d+)""")]
    private static partial Regex Ticks();

    [GeneratedRegex(""":"\d[\d.hm]*s" """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex DurationText();
}
