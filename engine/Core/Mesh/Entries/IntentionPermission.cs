using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Allows or denies single HTTP requests (mesh 4.8).</summary>
public sealed partial class IntentionPermission : IDocument
{
    /// <summary>allow or deny.</summary>
    [Field(FieldStyle.Shown)] public string Action { get; private set; } = "";

    /// <summary>The requests.</summary>
    [Field("HTTP")] public IntentionHttpMatch? Http { get; private set; }

    /// <summary>Tokens that the requests need. Optional.</summary>
    [Field("JWT")] public IntentionJwt? Jwt { get; private set; }

    internal void Validate(string path, EntryProblems problems)
    {
        problems.AddIf(Action is not ("allow" or "deny"), $"{path}.Action must be set to 'allow' or 'deny'");
        if (Http is null)
            problems.Add($"{path}.HTTP is required");
        else
            Http.Validate($"{path}.HTTP", problems);
        Jwt?.Validate(problems);
    }
}

/// <summary>Conditions for HTTP requests. All of them must hold.</summary>
public sealed partial class IntentionHttpMatch : HttpConditions
{
    /// <summary>Headers; null if there are no conditions.</summary>
    public IReadOnlyList<IntentionHeaderMatch>? Header { get; private set; }

    internal void Validate(string path, EntryProblems problems)
    {
        HttpRules.ValidatePath(path, $"{path}.", PathExact, PathPrefix, PathRegex, problems);
        problems.CheckCount($"{path}.Header", Header);
        for (int i = 0; i < Header?.Count; i++)
            Header[i].Validate($"{path}.Header[{i}]", problems);
        HttpRules.ValidateMethods($"{path}.", Methods, problems);
        problems.AddIf(PathExact.Length + PathPrefix.Length + PathRegex.Length == 0 && Header is null && Methods is null, $"{path} should not be empty");
    }
}

/// <summary>A condition for a header, with more tests than a route has.</summary>
public sealed partial class IntentionHeaderMatch : RouteHeaderMatch
{
    /// <summary>Part of the value. Optional.</summary>
    public string Contains { get; private set; } = "";

    /// <summary>True if the case of the value does not matter.</summary>
    [Field(FieldStyle.Last)] public bool IgnoreCase { get; private set; }

    internal void Validate(string path, EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, $"{path} missing required Name field");
        problems.AddIf(HttpRules.CountOf(Present, Exact, Prefix, Suffix, Contains, Regex) != 1, $"{path} should only contain one of Present, Exact, Prefix, Suffix, Contains, or Regex");
        problems.AddIf(IgnoreCase && HttpRules.CountOf(false, Exact, Prefix, Suffix, Contains) == 0, $"{path} should set one of Exact, Prefix, Suffix, or Contains when using IgnoreCase");
        problems.CheckRegex($"{path}.Regex", Regex);
    }
}

/// <summary>JSON web tokens that requests need: a valid one of one of the providers.</summary>
public sealed partial class IntentionJwt : IDocument
{
    /// <summary>The providers; null if there are none.</summary>
    public IReadOnlyList<IntentionJwtProvider>? Providers { get; private set; }

    internal void Validate(EntryProblems problems) =>
        problems.AddIf(Providers?.Any(static provider => provider.Name.Length == 0) == true, "JWT provider name is required");
}

/// <summary>A provider and the claims that its token must have.</summary>
public sealed partial class IntentionJwtProvider : IDocument
{
    /// <summary>Name of a jwt-provider entry.</summary>
    public string Name { get; private set; } = "";

    /// <summary>The claims; null if there are no conditions.</summary>
    public IReadOnlyList<IntentionJwtClaim>? VerifyClaims { get; private set; }
}

/// <summary>A claim with its required value.</summary>
public sealed partial class IntentionJwtClaim : IDocument
{
    /// <summary>Names from the outside in; null if none were given.</summary>
    public IReadOnlyList<string>? Path { get; private set; }

    /// <summary>The value, as text.</summary>
    public string Value { get; private set; } = "";
}
