using System.Runtime.CompilerServices;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Views;
using Praetor.Tests.Acl;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Acl;

/// <summary>What tokens with many rules cost a server.</summary>
public class LargeTokenTests
{
    private readonly StateHarness _state = new();

    [Fact]
    public async Task A_large_token_is_not_compiled_on_the_thread_that_asks()
    {
        StateCallers callers = Callers();
        SetPolicy("large", TestRights.ManyRules("thread", 2000));
        SetToken("s", "large");

        long before = GC.GetAllocatedBytesForCurrentThread();
        ValueTask<Caller> resolving = callers.ResolveAsync("s", TestContext.Current.CancellationToken);
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        // Compiling allocates more than 1 KB for each rule.
        Assert.InRange(allocated, 0, 100_000);
        Assert.True((await resolving).Authorizer.KeyRead("thread/1999/a"u8));
    }

    [Slow]
    [Theory]
    [InlineData(50, 2000)]
    [InlineData(1000, 200)]
    public void Edits_of_a_policy_leave_no_compiled_rules_behind(int rules, int edits)
    {
        StateCallers callers = Callers();
        SetPolicy("edited", "");
        SetToken("s", "edited");

        for (int edit = 0; edit < edits; edit++)
        {
            SetPolicy("edited", TestRights.ManyRules($"edit-{edit}", rules), AclWrite.Put);
            Assert.True(callers.CallerOf("s")!.Authorizer.KeyRead(StateHarness.Bytes($"edit-{edit}/7/a")));
        }

        Assert.InRange(ReachableBytes.Of(callers) - ReachableBytes.Of(_state), 0, 8 << 20);
    }

    [Slow]
    [Theory]
    [InlineData(10)]
    [InlineData(20)]
    public void Deleted_tokens_leave_no_rules_of_their_identities_behind(int identities)
    {
        StateCallers callers = Callers();

        for (int number = 0; number < 1000; number++)
        {
            ServiceIdentity[] own = [.. Enumerable.Range(0, identities).Select(each => new ServiceIdentity($"s{number}-{each}", []))];
            var token = new AclToken { AccessorId = "a", SecretId = "s", ServiceIdentities = own };
            _state.Apply(new SetToken(token, AclWrite.Create).Encode());
            Assert.NotNull(callers.CallerOf("s"));
            _state.Apply(new DeleteTokens(["a"]).Encode());
        }

        Assert.InRange(ReachableBytes.Of(callers) - ReachableBytes.Of(_state), 0, 12 << 20);
    }

    [Fact]
    public void Edits_of_a_policy_leave_the_rights_of_other_tokens_the_same_object()
    {
        StateCallers callers = Callers();
        SetPolicy("edited", "");
        SetPolicy("other", TestRights.ManyRules("other", 10));
        SetToken("s", "edited");
        SetToken("t", "other");
        Authorizer before = callers.CallerOf("t")!.Authorizer;

        for (int edit = 0; edit < 20; edit++)
        {
            SetPolicy("edited", TestRights.ManyRules($"edit-{edit}", 1000), AclWrite.Put);
            callers.CallerOf("s");
        }

        Assert.Same(before, callers.CallerOf("t")!.Authorizer);
    }

    [Fact]
    public void Tokens_with_identities_of_their_own_share_the_rules_and_the_table_of_a_policy()
    {
        StateCallers callers = Callers();
        SetPolicy("large", TestRights.ManyRules("shared", 2000));
        SetToken("web", "large");
        SetToken("db", "large");
        Authorizer web = callers.CallerOf("web")!.Authorizer, db = callers.CallerOf("db")!.Authorizer;
        var write = new AclRight(AclResource.Service, AclLevel.Write, "web");
        HashSet<object> counted = [];

        Assert.Equal((true, false, true), (web.Allows(write), db.Allows(write), db.KeyRead("shared/7/a"u8)));
        Assert.InRange(web.BytesBeside(counted), 500_000, 1_000_000);
        Assert.InRange(db.BytesBeside(counted), 0, 5_000);
    }

    [Fact]
    public void A_table_is_not_shared_between_other_policies_or_defaults()
    {
        AclPolicy Policy(string rules) => new AclPolicyRecord { Rules = rules }.Compile();
        AclPolicy large = Policy(TestRights.ManyRules("table")), deny = Policy("""key_prefix "table/7/" { policy = "deny" }""");
        Authorizer[] all = [new([large], false), new([large, deny], false), new([large], true)];

        Assert.Equal([true, false, true], all.Select(static rights => rights.KeyRead("table/7/a"u8)));
        Assert.Equal([false, false, true], all.Select(static rights => rights.KeyRead("other"u8)));
    }

    [Fact]
    public async Task A_large_token_has_the_new_rules_of_its_policy_at_once()
    {
        StateCallers callers = Callers();
        SetPolicy("large", TestRights.ManyRules("before"));
        SetToken("s", "large");
        await callers.ResolveAsync("s", TestContext.Current.CancellationToken);
        SetPolicy("large", TestRights.ManyRules("after"), AclWrite.Update);

        Authorizer rights = (await callers.ResolveAsync("s", TestContext.Current.CancellationToken)).Authorizer;

        Assert.Equal((false, true), (rights.KeyRead("before/1/"u8), rights.KeyRead("after/1/"u8)));
    }

    [Theory]
    [InlineData(100_000, false)]
    [InlineData(10_000_000, true)]
    public void Large_tokens_are_forgotten_when_their_rules_take_too_much_memory(long maxBytes, bool isKept)
    {
        StateCallers callers = Callers(maxBytes);
        string[] names = ["a", "b", "c", "d", "e"];
        foreach (string name in names)
        {
            SetPolicy(name, TestRights.ManyRules(name));
            SetToken(name, name);
        }

        Caller[] first = [.. names.Select(name => callers.CallerOf(name)!)];

        Assert.Equal(isKept, ReferenceEquals(first[0].Authorizer, callers.CallerOf("a")!.Authorizer));
    }

    [Theory]
    [InlineData(200, true)]
    [InlineData(7000, false)]
    public void A_very_large_token_gets_no_views(int rules, bool hasViews)
    {
        SetPolicy("large", TestRights.ManyRules("views", rules));
        SetToken("s", "large");

        Assert.Equal(hasViews, new TokenRights(Callers(), allowsByDefault: false, needsListRight: false).Of("s") is not null);
    }

    [Fact]
    public async Task Requests_share_the_compiling_of_equal_policies_and_others_are_refused_while_the_queue_is_full()
    {
        var callers = new StateCallers(() => _state.Root, "dc1", allowsByDefault: false, TimeProvider.System) { MaxWaitingBytes = 0 };
        AclPolicyRecord[] one = [new() { Id = "a", Rules = TestRights.ManyRules("a") }];
        AclPolicyRecord[] other = [new() { Id = "b", Rules = TestRights.ManyRules("b") }];
        Task first, second, refused;

        // No compiling can end while the gate is held.
        lock (GateOf(callers))
        {
            (first, second) = (callers.CompileInTurnAsync(one), callers.CompileInTurnAsync(one));
            refused = callers.CompileInTurnAsync(other);
        }

        Assert.Same(first, second);
        await Assert.ThrowsAsync<OverloadedException>(() => refused);
        await first;
        await callers.CompileInTurnAsync(other);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_gate")]
    private static extern ref Lock GateOf(StateCallers callers);

    private StateCallers Callers(long maxBytes = long.MaxValue) =>
        new(() => _state.Root, "dc1", allowsByDefault: false, TimeProvider.System) { MaxBytes = maxBytes };

    private void SetPolicy(string name, string rules, AclWrite how = AclWrite.Create) =>
        _state.Apply(new SetPolicy(new AclPolicyRecord { Id = name, Name = name, Rules = rules }, how).Encode());

    private void SetToken(string name, string policy) => _state.Apply(new SetToken(
        new AclToken { AccessorId = $"of-{name}", SecretId = name, PolicyIds = [policy], ServiceIdentities = [new(name, [])] },
        AclWrite.Create).Encode());
}
