using System.Collections.Concurrent;
using Praetor.Core.Acl;
using Praetor.Runtime.Acl;

namespace Praetor.Tests.Support;

/// <summary>Callers as a test states them: by token, the rules of its policy. What no rule allows is denied.</summary>
internal sealed class RuledCallers(IReadOnlyDictionary<string, string> rulesByToken) : ICallerResolver
{
    private readonly ConcurrentDictionary<string, Caller?> _known = new();

    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) =>
        CallerOf(secret) is { } caller ? new(caller) : ValueTask.FromException<Caller>(new UnknownTokenException());

    /// <summary>Equal tokens have the same caller, as on a server. Null for tokens that do not exist.</summary>
    public Caller? CallerOf(string secret) => _known.GetOrAdd(secret, Compile);

    /// <summary>Reads the rules anew, as after a change of the state.</summary>
    public void Forget() => _known.Clear();

    private Caller? Compile(string secret)
    {
        if (secret.Length == 0)
            return Caller.Anonymous(allowsByDefault: false);
        if (!rulesByToken.TryGetValue(secret, out string? text))
            return null;
        Assert.True(AclRules.TryParse(text, out AclRules? rules, out string? error), error);
        return new Caller($"accessor-of-{secret}", new Authorizer([new AclPolicy("id", "policy", "", rules, [])], allowsByDefault: false));
    }
}

/// <summary>Every request is from the same caller.</summary>
internal sealed class OneCaller(Caller caller) : ICallerResolver
{
    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) => new(caller);
}
