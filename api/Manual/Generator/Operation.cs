using System.Text.RegularExpressions;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;

namespace Praetor.Api.Manual.Generator;

/// <summary>One method of one path: its route, the sentence in the comment at that route, and its clauses in operations.txt.</summary>
internal sealed record Operation(string Method, Route Route, string Sentence, string Rest, ILookup<string, string> Clauses)
{
    private const string Version = "/v1/";
    private const string PathParameter = @"\{\w+\}";
    private const string RightPattern = @"\w+:(read|list|write)";

    public string Path => Route.Path + Rest;

    /// <summary>The parts of the path that the client fills in, each with its braces.</summary>
    public IEnumerable<string> PathParameters => Regex.Matches(Rest, PathParameter).Select(static each => each.Value);

    /// <summary>The types of the answers that a parameter asks for in place of the usual one.</summary>
    public IEnumerable<(string Parameter, string Type)> OtherAnswers =>
        Clauses["with"].Select(static clause => clause.Split(' ', 2)).Select(static words => (words[0], words[1]));

    public string Tag => Route.Path.Split('/')[2];

    /// <summary>Generated clients name their methods after it, so it never changes.</summary>
    public string Id => Clauses["id"].SingleOrDefault()
        ?? $"{Method.ToLowerInvariant()}-{Regex.Replace(Path[Version.Length..], @"\{.+\}", "one").Replace('/', '-')}";

    /// <summary>The sets of rights of which a token needs one.</summary>
    public IEnumerable<string[]> Rights => Needs.Split(" or ")
        .Select(static part => Regex.Matches(part, RightPattern).Select(static right => right.Value).ToArray());

    /// <summary>The sentences about rights, and the notes.</summary>
    public string Description => string.Join(' ', new[]
    {
        Needs.Length > 0 ? $"Needs {Quoted(Needs)}." : null,
        Needs.Length == 0 && !Clauses.Contains("shows") && !Clauses.Contains("note") ? "Needs no right." : null,
        Clauses["shows"].SingleOrDefault() is { } shows ? $"Shows only what {Quoted(shows)} {VerbFor(shows)}." : null,
        Clauses["note"].SingleOrDefault() is { } note ? $"{note}." : null,
    }.OfType<string>());

    /// <summary>The parameters and groups, with those that follow from the rules of the route.</summary>
    public IEnumerable<string> Parameters =>
    [
        .. Clauses["takes"].SelectMany(static names => names.Split(' ')),
        .. Route.Rules.TakesFence ? ["fence", "fence-key"] : Array.Empty<string>(),
        .. Route.Rules.HasDatacenter ? [Route.Rules.HasRowsOfAll ? "dc.all" : "dc"] : Array.Empty<string>(),
    ];

    public string? Body => Clauses["body"].Concat(Clauses["body?"]).SingleOrDefault();

    private string Needs => Route.Rules.Right is { } right
        ? $"{right.Resource.Word()}:{right.Access.Word()}{(right.Resource == AclResource.Agent ? " on this node" : "")}"
        : Clauses["needs"].SingleOrDefault("");

    /// <summary>Returns the operations of the routes by path. Fails if a route lacks a description, or a description its route.</summary>
    public static Operation[] AllOf(RouteTable table)
    {
        // A route that looks at its methods itself takes those that read, replace and delete.
        Dictionary<string, Route> routes = table.All.SelectMany(static path => path.All)
            .Where(static route => route.Path.StartsWith(Version, StringComparison.Ordinal))
            .SelectMany(static route => (route.Methods is [] ? ["GET", "PUT", "DELETE"] : route.Methods)
                .Select(method => KeyValuePair.Create($"{method} {route.Path}", route))).ToDictionary();
        Dictionary<string, string> sentences = Sentences().ToDictionary();
        ILookup<string, string[]> entries = DataFile.Entries("operations.txt").Select(static entry => entry.Split("; "))
            .ToLookup(static clauses => clauses[0].Split('{')[0]);
        string[] described = [.. entries.Select(static each => each.Key)];
        Mistakes.Refuse(
        [
            .. routes.Keys.Except(sentences.Keys).Select(static name => $"Add a comment where it is mapped: // {name}: What it does."),
            .. routes.Keys.Except(described).Select(static name => $"Add {name} to {Checkout.OwnFolder}/operations.txt."),
            .. sentences.Keys.Union(described).Except(routes.Keys).Select(static name => $"{name} is described, but is no route."),
            .. entries.SelectMany(static paths => paths).SelectMany(static clauses => clauses[1..])
                .Where(static clause => !Regex.IsMatch(clause, @"^((needs|shows|note|takes|body\??|default|with|does|id) |\d{3}\b)"))
                .Select(static clause => $"operations.txt has an unknown clause: {clause}"),
        ]);
        return
        [
            .. from route in routes.OrderBy(static each => each.Value.Path, StringComparer.Ordinal)
               from entry in entries[route.Key]
               let clauses = ClausesOf(entry[1..])
               let sentence = clauses["does"].SingleOrDefault(sentences[route.Key])
               select new Operation(route.Key.Split(' ')[0], route.Value, sentence, entry[0][route.Key.Length..], clauses),
        ];
    }

    private static ILookup<string, string> ClausesOf(string[] clauses) => clauses.Select(static clause => clause.Split(' ', 2))
        .ToLookup(static words => words[0], static words => words.ElementAtOrDefault(1) ?? "");

    private static IEnumerable<KeyValuePair<string, string>> Sentences() =>
        from file in Checkout.Sources
        where file.Text.Contains(" /v1/", StringComparison.Ordinal)
        from comment in Regex.Matches(file.Text, @"//(?:/ <summary>| )([A-Z,]+) (/v1/\S+): (.+\.)")
        from method in comment.Groups[1].Value.Split(',')
        select KeyValuePair.Create($"{method} {comment.Groups[2].Value}", comment.Groups[3].Value);

    private static string Quoted(string text) => Regex.Replace(text, RightPattern, "`$0`");

    private static string VerbFor(string rights) => rights.Contains(" and ", StringComparison.Ordinal) ? "allow" : "allows";
}
