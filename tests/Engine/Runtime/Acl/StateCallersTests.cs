using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Acl;
using Praetor.Tests.State;

namespace Praetor.Tests.Runtime.Acl;

public class StateCallersTests
{
    [Fact]
    public async Task Rules_that_move_to_the_description_of_their_policy_allow_nothing_more()
    {
        const string Rules = """key_prefix "" { policy = "write" }""";
        var state = new StateHarness();
        var callers = new StateCallers(() => state.Root, "dc1", allowsByDefault: false, TimeProvider.System);
        var policy = new AclPolicyRecord { Id = "p", Name = "p", Rules = Rules };
        state.Apply(new SetPolicy(policy, AclWrite.Create).Encode());
        state.Apply(new SetToken(new AclToken { AccessorId = "t", SecretId = "s", PolicyIds = ["p"] }, AclWrite.Create).Encode());
        Assert.True((await CallerAsync()).Authorizer.Allows(new AclRight(AclResource.Key, AclLevel.Write, "key")));

        state.Apply(new SetPolicy(policy with { Description = Rules, Rules = "" }, AclWrite.Update).Encode());

        Assert.False((await CallerAsync()).Authorizer.Allows(new AclRight(AclResource.Key, AclLevel.Write, "key")));

        ValueTask<Caller> CallerAsync() => callers.ResolveAsync("s", TestContext.Current.CancellationToken);
    }
}
