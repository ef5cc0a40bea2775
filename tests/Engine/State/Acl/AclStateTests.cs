using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Restore;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State.Acl;

/// <summary>What the log decides about tokens, policies, roles and auth methods, whichever servers the requests came through (acl 5).</summary>
public sealed class AclStateTests
{
    private static readonly DateTimeOffset s_now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly StateHarness _state = new();

    private AclTables Acl => _state.Root.Acl;

    [Theory]
    // (acl 5.3)
    [InlineData("create p2 P1", "Invalid Policy: A Policy with Name \"P1\" already exists")]
    [InlineData("update p2 p3", "cannot find policy p2")]
    [InlineData("update p1 renamed", null)]
    [InlineData("update p1 P1", null)]
    [InlineData("update p1 other", "Invalid Policy: A policy with name \"other\" already exists")]
    [InlineData("put p2 p1", "Invalid Policy: A Policy with Name \"p1\" already exists")]
    public void Names_of_policies_are_unique_in_any_case(string write, string? refusal)
    {
        Apply(new SetPolicy(Policy("p1", "p1"), AclWrite.Create));
        Apply(new SetPolicy(Policy("other", "other"), AclWrite.Create));
        string[] words = write.Split(' ');

        Assert.Equal(refusal, Apply(new SetPolicy(Policy(words[1], words[2]), Enum.Parse<AclWrite>(words[0], ignoreCase: true))).Refusal);
    }

    [Fact]
    public void Roles_need_their_policies_and_a_name_of_their_own()
    {
        // (acl 5.4)
        Assert.Equal("Failed to apply role upsert request: No such policy with ID: p", Apply(new SetRole(new AclRole { Id = "r", Name = "r", PolicyIds = ["p"] }, AclWrite.Create)).Refusal);
        Apply(new SetPolicy(Policy("p", "p"), AclWrite.Create));
        Assert.True(Apply(new SetRole(new AclRole { Id = "r", Name = "r", PolicyIds = ["p"] }, AclWrite.Create)).IsApplied);
        Assert.Equal("Invalid Role: A Role with Name \"R\" already exists", Apply(new SetRole(new AclRole { Id = "r2", Name = "R" }, AclWrite.Create)).Refusal);
        Assert.Equal("cannot find role r2", Apply(new SetRole(new AclRole { Id = "r2", Name = "r2" }, AclWrite.Update)).Refusal);
    }

    [Theory]
    // Neither may be in use as either (acl 5.2)
    [InlineData("a", "s2", "Invalid Token: AccessorID is already in use")]
    [InlineData("s", "s2", "Invalid Token: AccessorID is already in use")]
    [InlineData("a2", "s", "Invalid Token: SecretID is already in use")]
    [InlineData("a2", "a", "Invalid Token: SecretID is already in use")]
    [InlineData("a2", "s2", null)]
    public void Accessors_and_secrets_are_used_once(string accessor, string secret, string? refusal)
    {
        Apply(new SetToken(Token("a", "s"), AclWrite.Create));
        Assert.Equal(refusal, Apply(new SetToken(Token(accessor, secret), AclWrite.Create)).Refusal);
    }

    [Fact]
    public void An_update_of_a_token_replaces_what_may_change_and_keeps_the_rest()
    {
        Apply(new SetPolicy(Policy("p", "p"), AclWrite.Create));
        AclToken created = Stored<AclToken>(Apply(new SetToken(Token("a", "s") with { PolicyIds = ["p"], IsLocal = true, ExpirationTime = s_now.AddHours(1) }, AclWrite.Create)));
        AclToken update = Token("a", "") with { IsLocal = true, CreateTime = s_now.AddMinutes(1) };

        AclToken updated = Stored<AclToken>(Apply(new SetToken(update with { Description = "new" }, AclWrite.Update)));

        Assert.Equivalent(created with { Description = "new", PolicyIds = [], ModifyIndex = _state.Index, Hash = updated.Hash }, updated, strict: true);
        Assert.NotEqual(created.Hash, updated.Hash);
        Assert.Same(Acl.FindToken("A"), Acl.FindSecret("s"));
        Assert.Null(Acl.FindSecret("S"));
        foreach ((AclToken wrong, string refusal) in new[]
        {
            (update with { AccessorId = "b" }, "Cannot find token \"b\""),
            (update with { CreateTime = s_now.AddHours(1) }, "Cannot find token \"a\""),
            (update with { SecretId = "t" }, "Changing a token's SecretID is not permitted"),
            (update with { IsLocal = false }, "Cannot toggle local mode of a"),
            (update with { AuthMethod = "m" }, "Cannot change AuthMethod of a"),
            (update with { ExpirationTime = s_now.AddHours(2) }, "Cannot change expiration time of a"),
            (update with { PolicyIds = ["gone"] }, "No such ACL policy with ID \"gone\""),
            (update with { RoleIds = ["gone"] }, "No such ACL role with ID \"gone\""),
        })
            Assert.Equal(refusal, Apply(new SetToken(wrong, AclWrite.Update)).Refusal);
        Assert.Same(Acl.FindToken("a"), Assert.Single(Acl.Expiring()));
    }

    [Fact]
    public void There_is_one_bootstrap_until_its_index_is_known()
    {
        // (acl 5.1)
        Assert.True(Apply(new BootstrapAcl(Token("a", "s"), 0)).IsApplied);
        Assert.Equal(1, Acl.BootstrapIndex);
        Assert.Equal("ACL bootstrap no longer allowed (reset index: 1)", Apply(new BootstrapAcl(Token("b", "t"), 0)).Refusal);
        Assert.Equal("Invalid bootstrap reset index (specified 5, reset index: 1)", Apply(new BootstrapAcl(Token("b", "t"), 5)).Refusal);
        Assert.Equal("Provided token cannot be used because a token with that secret already exists.", Apply(new BootstrapAcl(Token("b", "s"), 1)).Refusal);
        Assert.True(Apply(new BootstrapAcl(Token("b", "t"), 1)).IsApplied);
        Assert.Equal((5, 2), (Acl.BootstrapIndex, Acl.Tokens.Count));
    }

    [Fact]
    public void An_auth_method_takes_its_rules_and_tokens_along()
    {
        // (acl 5.5)
        Apply(new SetAuthMethod(new AuthMethod { Name = "M", Type = "jwt" }));
        Apply(new SetAuthMethod(new AuthMethod { Name = "other", Type = "jwt" }));
        foreach (string method in new[] { "M", "other" })
        {
            Apply(new SetToken(Token($"a-{method}", $"s-{method}") with { AuthMethod = method }, AclWrite.Create));
            Apply(new SetBindingRule(new BindingRule { Id = $"r-{method}", AuthMethod = method }, AclWrite.Create));
        }

        Assert.Equal("the Type field of an Auth Method is immutable", Apply(new SetAuthMethod(new AuthMethod { Name = "m", Type = "kubernetes" })).Refusal);
        Assert.True(Apply(new DeleteAuthMethod("m")).IsApplied);
        Assert.Equal(["a-other"], Acl.Tokens.All().Select(static token => token.AccessorId));
        Assert.Equal(["r-other"], Acl.BindingRules.All().Select(static rule => rule.Id));
        Assert.Equal(["other"], Acl.AuthMethods.All().Select(static method => method.Name));
        Assert.Equal("cannot find auth method with name \"M\"", Apply(new SetToken(Token("c", "u") with { AuthMethod = "M" }, AclWrite.Create)).Refusal);
        Assert.Equal(CommandOutcome.NotApplied, Apply(new DeleteAuthMethod("m")).Outcome);
    }

    [Fact]
    public void Binding_rules_stay_with_their_auth_method()
    {
        // (acl 5.6)
        Apply(new SetAuthMethod(new AuthMethod { Name = "m", Type = "jwt" }));
        Apply(new SetBindingRule(new BindingRule { Id = "r", AuthMethod = "m" }, AclWrite.Create));

        Assert.Equal("cannot find auth method with name \"x\"", Apply(new SetBindingRule(new BindingRule { Id = "s", AuthMethod = "x" }, AclWrite.Create)).Refusal);
        Assert.Equal("cannot find binding rule s", Apply(new SetBindingRule(new BindingRule { Id = "s", AuthMethod = "m" }, AclWrite.Update)).Refusal);
        Assert.Equal("the AuthMethod field of an Binding Rule is immutable", Apply(new SetBindingRule(new BindingRule { Id = "r", AuthMethod = "x" }, AclWrite.Update)).Refusal);
        Assert.Equal("m", Stored<BindingRule>(Apply(new SetBindingRule(new BindingRule { Id = "r" }, AclWrite.Update))).AuthMethod);
    }

    [Fact]
    public void What_is_built_in_stays()
    {
        AclPolicy management = AclBuiltIn.GlobalManagement;
        Apply(new SetPolicy(Policy(management.Id, management.Name) with { Rules = management.Rules.Text }, AclWrite.Put));
        Apply(new SetToken(Token(AclBuiltIn.AnonymousAccessor, "anonymous"), AclWrite.Put));

        Assert.Equal("Changing the Rules for the builtin global-management policy is not permitted", Apply(new SetPolicy(Policy(management.Id, "x"), AclWrite.Update)).Refusal);
        Assert.True(Apply(new SetPolicy(Policy(management.Id, "x") with { Rules = management.Rules.Text }, AclWrite.Update)).IsApplied);
        Assert.Equal("Delete operation not permitted on the builtin global-management policy", Apply(new DeletePolicy(management.Id)).Refusal);
        Assert.Equal("Delete operation not permitted on the anonymous token", Apply(new DeleteTokens([AclBuiltIn.AnonymousAccessor])).Refusal);
    }

    [Fact]
    public void Each_table_has_an_index_that_moves_with_its_changes_alone()
    {
        Apply(new SetPolicy(Policy("p", "p"), AclWrite.Create));
        Apply(new SetToken(Token("a", "s"), AclWrite.Create));
        Apply(new DeleteTokens(["gone"]));
        Apply(new DeletePolicy("gone"));

        Assert.Equal((1, 2, 0), (Acl.Policies.Index, Acl.Tokens.Index, Acl.Roles.Index));
        Assert.Empty(_state.Changes.Tables);
        Apply(new DeletePolicy("P"));
        Assert.Equal([WatchTable.AclPolicies], _state.Changes.Tables);
        Assert.Equal(5, Acl.Policies.Index);
    }

    [Fact]
    public void Everything_survives_a_snapshot()
    {
        foreach ((_, CommandBuffer command) in AclExamples.All())
            _state.Apply(command);

        StateHarness restored = StateHarness.Restored(new MemoryStream(_state.Snapshot()), new MemoryRecordHeap());

        Assert.Equivalent(Acl.Tokens.All(), restored.Root.Acl.Tokens.All(), strict: true);
        Assert.Equivalent(Acl.Policies.All(), restored.Root.Acl.Policies.All(), strict: true);
        Assert.Equivalent(Acl.Roles.All(), restored.Root.Acl.Roles.All(), strict: true);
        Assert.Equal(Acl.BootstrapIndex, restored.Root.Acl.BootstrapIndex);
        Assert.Single(restored.Root.Acl.Expiring());
        // The indexes by auth method and by expiry are there again, too.
        restored.Apply(new DeleteAuthMethod("method").Encode());
        Assert.Empty(restored.Root.Acl.Expiring());
    }

    [Fact]
    public void Names_of_tokens_survive_a_snapshot()
    {
        Apply(new SetToken(Token("a", "s") with { Name = "n-1" }, AclWrite.Create));
        Apply(new SetAuthMethod(new AuthMethod { Name = "m", Type = "jwt", TokenNameFormat = "n" }));

        AclTables restored = StateHarness.Restored(new MemoryStream(_state.Snapshot()), new MemoryRecordHeap()).Root.Acl;

        Assert.Equal(("n-1", "n"), (restored.FindToken("a")!.Name, restored.FindAuthMethod("m")!.TokenNameFormat));
    }

    [Fact]
    public void A_state_without_access_control_has_no_records_of_it() =>
        Assert.Equal(StateHarness.Restored(new MemoryStream(_state.Snapshot()), new MemoryRecordHeap()).Snapshot(), AfterRefusal());

    private byte[] AfterRefusal()
    {
        Apply(new DeleteTokens([]));
        return _state.Snapshot(_state.Root with { Index = 0 });
    }

    private CommandResult Apply<T>(T command) where T : ICommand<T> => _state.Apply(command.Encode());

    private static T Stored<T>(CommandResult result) where T : class, IAclRecord<T>
    {
        Assert.Null(result.Refusal);
        return AclRecord.Read<T>(result);
    }

    private static AclPolicyRecord Policy(string id, string name) => new() { Id = id, Name = name };

    private static AclToken Token(string accessor, string secret) => new() { AccessorId = accessor, SecretId = secret, CreateTime = s_now };
}
