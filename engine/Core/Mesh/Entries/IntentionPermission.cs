using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Allows or denies single HTTP requests (mesh 4.8).</summary>
public sealed partial class IntentionPermission : IDocument
{
    /// <summary>
    /// What happens to a request that matches: <c>allow</c>, or <c>deny</c>, which answers with status 403. It is required.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Action { get; private set; } = "";

    /// <summary>
    /// The requests that the permission applies to. It is required and needs at least one condition; all of its conditions must hold.
    /// </summary>
    [Field("HTTP")] public IntentionHttpMatch? Http { get; private set; }

    /// <summary>
    /// A JSON Web Token (JWT) that a request must also carry for the permission to match. A permission that denies also matches a request
    /// without any valid token.
    /// </summary>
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
    /// <summary>
    /// Conditions on the request's headers, all of which must hold. Each has a <c>Name</c> and exactly one of <c>Present</c>, <c>Exact</c>,
    /// <c>Prefix</c>, <c>Suffix</c>, <c>Contains</c> and <c>Regex</c>.
    /// </summary>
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
    /// <summary>Matches if the value contains this text.</summary>
    public string Contains { get; private set; } = "";

    /// <summary>
    /// Compares the value without regard to case. It requires one of <c>Exact</c>, <c>Prefix</c>, <c>Suffix</c> and <c>Contains</c>.
    /// </summary>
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
    /// <summary>
    /// The accepted issuers of tokens. A request needs a valid token from one of them, with all the claims that are listed for that
    /// provider.
    /// </summary>
    public IReadOnlyList<IntentionJwtProvider>? Providers { get; private set; }

    internal void Validate(EntryProblems problems) =>
        problems.AddIf(Providers?.Any(static provider => provider.Name.Length == 0) == true, "JWT provider name is required");
}

/// <summary>A provider and the claims that its token must have.</summary>
public sealed partial class IntentionJwtProvider : IDocument
{
    /// <summary>
    /// The name of a <c>jwt-provider</c> entry, which is required. If that entry does not exist, an intention is refused, and an API
    /// gateway answers with status 403.
    /// </summary>
    public string Name { get; private set; } = "";

    /// <summary>Claims that the token must have. All of them must match.</summary>
    public IReadOnlyList<IntentionJwtClaim>? VerifyClaims { get; private set; }
}

/// <summary>A claim with its required value.</summary>
public sealed partial class IntentionJwtClaim : IDocument
{
    /// <summary>
    /// Where the claim is in the token's payload, as a list of keys from the outside in. For example, <c>["perms", "role"]</c> is the
    /// member <c>role</c> of the object <c>perms</c>.
    /// </summary>
    public IReadOnlyList<string>? Path { get; private set; }

    /// <summary>The text that the claim must equal exactly.</summary>
    public string Value { get; private set; } = "";
}
