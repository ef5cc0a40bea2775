using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Chunks;
using Praetor.Core.Codec;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Acl;

/// <summary>
/// The changes of one apply batch to access control. All checks that depend on other records are made here, in the order of the log, so that two
/// servers cannot accept contradictory writes. Refusals have the texts that clients see (acl 5).
/// </summary>
internal sealed class AclBatch(AclTables tables, ChangeSet changes)
{
    private readonly AclTableBatch<AclToken> _tokens = new(tables.Tokens, changes);
    private readonly AclTableBatch<AclPolicyRecord> _policies = new(tables.Policies, changes);
    private readonly AclTableBatch<AclRole> _roles = new(tables.Roles, changes);
    private readonly AclTableBatch<AuthMethod> _methods = new(tables.AuthMethods, changes);
    private readonly AclTableBatch<BindingRule> _rules = new(tables.BindingRules, changes);
    private readonly OrderedIndexBatch<AclToken> _byExpiry = tables.ByExpiry.Begin();
    private readonly OrderedIndexBatch<AclToken> _byMethod = tables.ByMethod.Begin();
    private readonly OrderedIndexBatch<AclToken> _bySecret = tables.BySecret.Begin();

    /// <summary>Log index of the last bootstrap; 0 for none.</summary>
    public long BootstrapIndex { get; set; } = tables.BootstrapIndex;

    public AclTables Commit() => new()
    {
        Tokens = _tokens.Commit(),
        Policies = _policies.Commit(),
        Roles = _roles.Commit(),
        AuthMethods = _methods.Commit(),
        BindingRules = _rules.Commit(),
        ByExpiry = _byExpiry.Commit(),
        ByMethod = _byMethod.Commit(),
        BySecret = _bySecret.Commit(),
        BootstrapIndex = BootstrapIndex,
    };

    /// <summary>Creates the first management token. The index of the last bootstrap permits another one.</summary>
    public CommandResult Bootstrap(long index, AclToken token, long resetIndex)
    {
        if (AclTables.BootstrapRefusal(BootstrapIndex, resetIndex) is { } refusal)
            return Refused(index, refusal);
        if (IsUsed(token.AccessorId) || IsUsed(token.SecretId))
            return Refused(index, "Provided token cannot be used because a token with that secret already exists.");
        BootstrapIndex = index;
        return Applied(index, Store(index, token));
    }

    public CommandResult Set(long index, AclToken given, AclWrite write)
    {
        AclToken? existing = _tokens.Find(CatalogKey.Of(given.AccessorId));
        if (write == AclWrite.Update)
        {
            if (Misfit(given, existing) is { } misfit)
                return Refused(index, misfit);
            given = given with
            {
                SecretId = existing!.SecretId,
                Name = Texts.FirstOf(given.Name, existing.Name),
                AuthMethod = existing.AuthMethod,
                ExpirationTime = existing.ExpirationTime,
                CreateTime = existing.CreateTime,
            };
        }

        if (write == AclWrite.Create && IsUsed(given.AccessorId))
            return Refused(index, "Invalid Token: AccessorID is already in use");
        if (given.SecretId != existing?.SecretId && IsUsed(given.SecretId))
            return Refused(index, "Invalid Token: SecretID is already in use");
        if (write != AclWrite.Put && MissingLink(given) is { } missing)
            return Refused(index, missing);
        return Applied(index, Store(index, given));
    }

    /// <summary>Deletes tokens. Succeeds if at least one exists.</summary>
    public CommandResult DeleteTokens(long index, IReadOnlyList<string> accessorIds)
    {
        if (accessorIds.Contains(AclBuiltIn.AnonymousAccessor))
            return Refused(index, "Delete operation not permitted on the anonymous token");
        AclToken[] existing = [.. accessorIds.Select(id => _tokens.Find(CatalogKey.Of(id))).OfType<AclToken>().Distinct()];
        foreach (AclToken token in existing)
            Remove(index, token);
        return new CommandResult(index, existing.Length > 0 ? CommandOutcome.Applied : CommandOutcome.NotApplied);
    }

    public CommandResult Set(long index, AclPolicyRecord given, AclWrite write)
    {
        if (Misfit(_policies, given, write, "Policy", given.Id, given.Name) is { } misfit)
            return Refused(index, misfit);
        if (write == AclWrite.Update && AclBuiltIn.FindPolicy(given.Id) is { } builtIn && _policies.Find(CatalogKey.Of(given.Id))!.Rules != given.Rules)
            return Refused(index, $"Changing the Rules for the builtin {builtIn.Name} policy is not permitted");
        return Applied(index, _policies.Set(index, given));
    }

    public CommandResult Set(long index, AclRole given, AclWrite write)
    {
        if (Misfit(_roles, given, write, "Role", given.Id, given.Name) is { } misfit)
            return Refused(index, misfit);
        if (write != AclWrite.Put && given.PolicyIds.FirstOrDefault(id => _policies.Find(CatalogKey.Of(id)) is null) is { } missing)
            return Refused(index, $"Failed to apply role upsert request: No such policy with ID: {missing}");
        return Applied(index, _roles.Set(index, given));
    }

    /// <summary>Creates or replaces an auth method. The type cannot change.</summary>
    public CommandResult Set(long index, AuthMethod given) => _methods.Find(CatalogKey.Of(given.Name)) is { } existing && existing.Type != given.Type
        ? Refused(index, "the Type field of an Auth Method is immutable")
        : Applied(index, _methods.Set(index, given));

    public CommandResult Set(long index, BindingRule given, AclWrite write)
    {
        BindingRule? existing = _rules.Find(CatalogKey.Of(given.Id));
        if (write == AclWrite.Update)
        {
            if (existing is null)
                return Refused(index, $"cannot find binding rule {given.Id}");
            if (given.AuthMethod.Length == 0)
                given = given with { AuthMethod = existing.AuthMethod };
            else if (existing.AuthMethod != given.AuthMethod)
                return Refused(index, "the AuthMethod field of an Binding Rule is immutable");
        }

        return _methods.Find(CatalogKey.Of(given.AuthMethod)) is null
            ? Refused(index, MissingMethod(given.AuthMethod))
            : Applied(index, _rules.Set(index, given));
    }

    /// <summary>Deletes a policy. Tokens and roles keep their links, which have no effect from then on.</summary>
    public CommandResult DeletePolicy(long index, string id) => AclBuiltIn.FindPolicy(id) is { } builtIn
        ? Refused(index, $"Delete operation not permitted on the builtin {builtIn.Name} policy")
        : Delete(index, _policies, id);

    /// <summary>Deletes a role. Tokens keep their links, which have no effect from then on.</summary>
    public CommandResult DeleteRole(long index, string id) => Delete(index, _roles, id);

    public CommandResult DeleteBindingRule(long index, string id) => Delete(index, _rules, id);

    /// <summary>Deletes an auth method with its binding rules and all tokens from its logins.</summary>
    public CommandResult DeleteAuthMethod(long index, string name)
    {
        CommandResult result = Delete(index, _methods, name);
        if (!result.IsApplied)
            return result;
        string lower = CatalogKey.Lower(name);
        ChunkedList<BindingRule> rules = [.. _rules.All().Where(rule => CatalogKey.Lower(rule.AuthMethod) == lower)];
        foreach (BindingRule rule in rules)
            _rules.Remove(index, rule);
        foreach (AclToken token in _byMethod.Scan(CatalogKey.Below(name)).CopyValues())
            Remove(index, token);
        return result;
    }

    public void Restore(AclToken token) => Index(_tokens.Restore(token));

    public void Restore(AclPolicyRecord policy) => _policies.Restore(policy);

    public void Restore(AclRole role) => _roles.Restore(role);

    public void Restore(AuthMethod method) => _methods.Restore(method);

    public void Restore(BindingRule rule) => _rules.Restore(rule);

    /// <summary>Restores the indexes, in the order of <see cref="AclSnapshot"/>.</summary>
    public void RestoreIndexes(long tokens, long policies, long roles, long methods, long rules, long bootstrap)
    {
        _tokens.RestoreIndex(tokens);
        _policies.RestoreIndex(policies);
        _roles.RestoreIndex(roles);
        _methods.RestoreIndex(methods);
        _rules.RestoreIndex(rules);
        BootstrapIndex = bootstrap;
    }

    /// <summary>Returns why an update of a token is refused, or null. Omitted fields are accepted.</summary>
    private static string? Misfit(AclToken given, AclToken? existing)
    {
        if (existing is null || existing.IsExpired(given.CreateTime))
            return $"Cannot find token {GoQuote.Quote(given.AccessorId)}";
        if (given.SecretId.Length > 0 && given.SecretId != existing.SecretId)
            return "Changing a token's SecretID is not permitted";
        if (given.IsLocal != existing.IsLocal)
            return $"Cannot toggle local mode of {given.AccessorId}";
        if (given.AuthMethod.Length > 0 && given.AuthMethod != existing.AuthMethod)
            return $"Cannot change AuthMethod of {given.AccessorId}";
        return given.ExpirationTime is { } time && time != existing.ExpirationTime ? $"Cannot change expiration time of {given.AccessorId}" : null;
    }

    private static string? Misfit<T>(AclTableBatch<T> table, T given, AclWrite write, string kind, string id, string name) where T : class, IAclRecord<T>
    {
        T? existing = table.Find(given.IdKey);
        string lowerKind = CatalogKey.Lower(kind);
        if (write == AclWrite.Update && existing is null)
            return $"cannot find {lowerKind} {id}";
        if (table.FindByName(given.NameKey) is not { } other || ReferenceEquals(other, existing))
            return null;
        return $"Invalid {kind}: A {(write == AclWrite.Update ? $"{lowerKind} with name" : $"{kind} with Name")} {GoQuote.Quote(name)} already exists";
    }

    /// <summary>Returns a refusal if the token refers to a policy, role or auth method that does not exist.</summary>
    private string? MissingLink(AclToken token)
    {
        if (token.PolicyIds.FirstOrDefault(id => _policies.Find(CatalogKey.Of(id)) is null) is { } policy)
            return $"No such ACL policy with ID {GoQuote.Quote(policy)}";
        if (token.RoleIds.FirstOrDefault(id => _roles.Find(CatalogKey.Of(id)) is null) is { } role)
            return $"No such ACL role with ID {GoQuote.Quote(role)}";
        return token.AuthMethod.Length > 0 && _methods.Find(CatalogKey.Of(token.AuthMethod)) is null ? MissingMethod(token.AuthMethod) : null;
    }

    private static string MissingMethod(string name) => $"cannot find auth method with name {GoQuote.Quote(name)}";

    /// <summary>True if a token has this accessor or secret.</summary>
    private bool IsUsed(string id) => _tokens.Find(CatalogKey.Of(id)) is not null || _tokens.FindByName(Encoding.UTF8.GetBytes(id)) is not null;

    private AclToken Store(long index, AclToken token)
    {
        if (_tokens.Find(CatalogKey.Of(token.AccessorId)) is { } existing)
            Unindex(existing);
        AclToken stored = _tokens.Set(index, token);
        changes.NameChanged(WatchKind.Token, CatalogKey.Lower(token.AccessorId));
        Index(stored);
        return stored;
    }

    private void Remove(long index, AclToken token)
    {
        Unindex(token);
        _tokens.Remove(index, token);
        changes.NameChanged(WatchKind.Token, CatalogKey.Lower(token.AccessorId));
    }

    private void Index(AclToken token)
    {
        _bySecret.Set(AclTables.SecretKey(token.SecretId), token);
        if (token.ExpirationTime is { } time)
            _byExpiry.Set(AclTables.ExpiryKey(time, token.AccessorId), token);
        if (token.AuthMethod.Length > 0)
            _byMethod.Set(CatalogKey.Of(token.AuthMethod, token.AccessorId), token);
    }

    private void Unindex(AclToken token)
    {
        _bySecret.Remove(AclTables.SecretKey(token.SecretId));
        if (token.ExpirationTime is { } time)
            _byExpiry.Remove(AclTables.ExpiryKey(time, token.AccessorId));
        if (token.AuthMethod.Length > 0)
            _byMethod.Remove(CatalogKey.Of(token.AuthMethod, token.AccessorId));
    }

    private static CommandResult Delete<T>(long index, AclTableBatch<T> table, string id) where T : class, IAclRecord<T>
    {
        if (table.Find(CatalogKey.Of(id)) is not { } existing)
            return new CommandResult(index, CommandOutcome.NotApplied);
        table.Remove(index, existing);
        return new CommandResult(index, CommandOutcome.Applied);
    }

    private static CommandResult Refused(long index, string text) => new(index, CommandOutcome.Refused, text);

    /// <summary>Returns the stored record as payload, because the requesting server may not have applied this entry yet.</summary>
    private static CommandResult Applied<T>(long index, T stored) where T : class, IAclRecord<T> =>
        new(index, CommandOutcome.Applied, Payload: FieldWriter.ToBytes(stored.Write));
}
