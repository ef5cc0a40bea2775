using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>
/// From the state to Envoy's resources. With PRAETOR_REWRITE_GOLDEN=1 the files in Golden are written anew; then read their changes.
/// A resource that equals the one in defaults.json of its folder is only named.
/// </summary>
public sealed class GoldenTests
{
    private const int Width = 140;

    private static readonly JsonSerializerOptions s_plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private static readonly Dictionary<string, Func<Scene>> s_scenes = new([.. SidecarScenes.All, .. GatewayScenes.All]);
    private static readonly ConcurrentDictionary<string, ProxySetup> s_setups = new();

    public static TheoryData<string> Names => [.. s_scenes.Keys];

    [Slow]
    [Theory]
    [MemberData(nameof(Names))]
    public void The_resources_are_those_of_the_golden_file(string name)
    {
        EnvoyResources made = Resources(name);
        string usual = $"{name.Split('/')[0]}/defaults", path = Path.Combine(Folder(), $"{name}.json");
        string text = Render(Document(made, name == usual ? new EnvoyResources() : Resources(usual)), 0, 0) + "\n";
        if (Environment.GetEnvironmentVariable("PRAETOR_REWRITE_GOLDEN") == "1")
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }

        Assert.Equal(File.ReadAllText(path), text);
        Assert.Empty(SetupOf(name).Plan.Problems.Select(static each => each.Text).Concat(made.Problems));
        Strict.CheckReferences(made);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void The_resources_pass_the_schema_of_Envoy(string name) => Strict.CheckSchema(Resources(name));

    [Fact]
    public void The_endpoints_of_a_cluster_follow_from_it_alone() => Assert.All(s_scenes.Keys, static name => Assert.Equal(
        Resources(name).Endpoints.Texts(),
        SetupOf(name).Plan.Clusters.Where(static each => each is { Members.Count: 0, IsOriginalDestination: false })
            .Where(static each => EndpointResources.AreDiscovered(each.Name, each.Endpoints))
            .Select(static each => EndpointResources.Assignment(each.Name, each.Endpoints)).Texts()));

    [Fact]
    public void Each_golden_file_has_its_situation() => Assert.Empty(Directory.EnumerateFiles(Folder(), "*", SearchOption.AllDirectories)
        .Except(s_scenes.Keys.Select(static name => Path.GetFullPath($"{name}.json", Folder()))));

    private static ProxySetup SetupOf(string name) => s_setups.GetOrAdd(name, static name => s_scenes[name]().Setup());

    private static EnvoyResources Resources(string name) => ProxyResources.Of(SetupOf(name));

    private static string Folder([CallerFilePath] string file = "") => Path.Combine(Path.GetDirectoryName(file)!, "Golden");

    private static JsonObject Document(EnvoyResources made, EnvoyResources usual)
    {
        JsonObject[] known = [.. Strict.KindsOf(usual).SelectMany(static kind => kind.Items)];
        var document = new JsonObject();
        foreach ((string kind, _, List<JsonObject> items) in Strict.KindsOf(made).Where(static kind => kind.Items.Count > 0))
            document[kind] = new JsonArray(
                [.. items.Select(item => known.Any(each => JsonNode.DeepEquals(each, item)) ? Strict.NameOf(item) : item.DeepClone())]);
        return document;
    }

    private static string Escaped(string pem) => pem.Replace("\n", "\\n", StringComparison.Ordinal);

    /// <summary>What fits is on one line. Otherwise each line is filled with as many members as fit.</summary>
    private static string Render(JsonNode node, int depth, int column)
    {
        string whole = node.ToJsonString(s_plain).Replace("type.googleapis.com/envoy.extensions.", "", StringComparison.Ordinal)
            .Replace(Escaped("\n" + Scene.Pair.ChainPem), "", StringComparison.Ordinal)
            .Replace(Escaped(Scene.Pair.KeyPem), "key", StringComparison.Ordinal);
        if (node is JsonValue || column + whole.Length < Width - depth)
            return whole;
        IEnumerable<(string Label, JsonNode Value)> members = node is JsonObject message
            ? message.Select(static pair => ($"\"{pair.Key}\":", pair.Value!))
            : node.AsArray().Select(static item => ("", item!));
        string text = whole[..1], indent = "\n" + new string(' ', depth + 1);
        foreach ((string label, JsonNode value) in members)
        {
            string member = label + Render(value, depth + 1, depth + 1 + label.Length);
            int used = text.Contains('\n', StringComparison.Ordinal) ? text.Length - text.LastIndexOf('\n') : column + text.Length;
            bool fits = !member.Contains('\n', StringComparison.Ordinal) && used + member.Length < Width - depth
                && !text.EndsWith("},", StringComparison.Ordinal);
            text += (fits ? "" : indent) + member + ",";
        }

        return text[..^1] + whole[^1];
    }
}
