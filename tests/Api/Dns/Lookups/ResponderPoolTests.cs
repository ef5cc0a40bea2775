using System.Runtime.CompilerServices;
using Praetor.Api.Dns.Lookups;

namespace Praetor.Tests.Dns.Lookups;

public class ResponderPoolTests
{
    [Fact]
    public void A_replaced_pool_frees_its_responders()
    {
        WeakReference responder = UseOnePool();

        GC.Collect();

        Assert.False(responder.IsAlive);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference UseOnePool()
    {
        using LentResponder lent = new ResponderPool(new DnsWorld().Backend, seed: 1).Take();
        return new WeakReference(lent);
    }
}
