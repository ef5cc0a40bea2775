using System.Text;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Mesh.Xds;

/// <summary>
/// Plays lines such as <c>sub E a => E a1</c> against a stream: an input, and the responses that must follow from it. A resource is
/// written <c>C:a1</c> (type, name, revision). A cluster has the endpoints of its name; <c>L:l1>r</c> has the route r.
/// <c>C:a1+m+n</c> is an aggregate of m and n, and <c>L:l1!2</c> has intentions of the revision 2. <c>R:r1+a</c> leads to a.
/// The secret <c>S:file1</c> has the other spelling <c>./file1</c>.
/// </summary>
internal sealed class XdsScript(XdsStream stream)
{
    private const string Letters = "SCELR";

    private readonly Dictionary<XdsType, List<string>> _nonces =
        Enum.GetValues<XdsType>().ToDictionary(type => type, _ => new List<string>());

    public static XdsNode Envoy { get; } = new("web-sidecar-proxy", "envoy", new(1, 35, 2));

    public XdsStream Stream => stream;

    public List<XdsResponse> Responses { get; } = [];

    public Func<OlderRoutes, XdsResource?>? StandIns { get; set; }

    public List<string> Log { get; } = [];

    public static XdsResource Resource(string text)
    {
        string[] parts = text[2..].Split('>');
        string name = parts[0].Split('+', '!')[0][..^1];
        string[] members = parts[0].Split('!')[0].Split('+')[1..];
        XdsType type = TypeOf(text);
        return new(type, name, Encoding.UTF8.GetBytes(parts[0]), type == XdsType.Cluster && members.Length == 0 ? [name] : parts[1..])
        {
            Members = type == XdsType.Cluster ? members : [],
            Clusters = type == XdsType.Route ? members : [],
            Rules = parts[0] is [.., '!', var rules] ? rules : 0,
            Respelled = name == "file" ? new(type, name, Encoding.UTF8.GetBytes($"./{parts[0]}")) : null,
        };
    }

    public XdsScript Play(string script)
    {
        foreach (string line in script.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            string input = line.Split(" => ")[0];
            XdsStep step = Step(input.Split(' '));
            Responses.AddRange(step.Responses);
            Log.AddRange(step.Refusal is null ? [] : [step.Refusal]);
            foreach (XdsResponse response in step.Responses)
                _nonces[response.Type].Add(response.Nonce);
            Assert.Equal(line, step.Responses.Count == 0 ? input : $"{input} => {string.Join(", ", step.Responses.Select(Shown))}");
        }

        return this;
    }

    private static XdsType TypeOf(string word) => (XdsType)Letters.IndexOf(word[0], StringComparison.Ordinal);

    private static string Shown(XdsResponse response) => string.Join(' ', response.Removed.Select(name => "-" + name)
        .Concat(response.Resources.Select(resource => Encoding.UTF8.GetString(resource.Bytes.Span)))
        .Order(StringComparer.Ordinal).Prepend(Letters[(int)response.Type].ToString()));

    private XdsStep Step(string[] words) => words[0] switch
    {
        "set" => stream.Configure([.. words[1..].Select(Resource)], StandIns),
        "change" => stream.Change([.. words[1..].Select(Resource)]),
        "retry" => stream.Retry(),
        _ => Request(words[0], TypeOf(words[1]), words[2..]),
    };

    /// <summary>The oldest without an answer, or else the last.</summary>
    private string NonceToAnswer(XdsType type) => _nonces[type].Find(nonce => stream.Awaits(type, nonce)) ?? _nonces[type][^1];

    /// <summary>Among the names, <c>-a</c> unsubscribes and <c>=a1</c> is an initial version.</summary>
    private XdsStep Request(string verb, XdsType type, string[] names)
    {
        XdsRequest request = stream is WorldStream ? new WorldRequest(type.Url()) { Names = names } : new DeltaRequest(type.Url())
        {
            Subscribe = [.. names.Where(name => name[0] is not ('-' or '='))],
            Unsubscribe = [.. names.Where(name => name[0] == '-').Select(name => name[1..])],
            InitialVersions = names.Where(name => name[0] == '=').Select(name => Resource($"{Letters[(int)type]}:{name[1..]}"))
                .ToDictionary(resource => resource.Name, resource => resource.Version),
        };
        request = request with
        {
            Node = stream.Node is null ? Envoy : null,
            Nonce = verb switch { "sub" => "", "stale" => "0000ffff", _ => NonceToAnswer(type) },
            Error = verb == "nack" ? $"bad {type}" : null,
        };
        return stream is WorldStream world ? world.Receive((WorldRequest)request) : ((DeltaStream)stream).Receive((DeltaRequest)request);
    }
}
