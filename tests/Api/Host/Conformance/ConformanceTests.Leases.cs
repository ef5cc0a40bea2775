namespace Praetor.Tests.Host.Conformance;

/// <summary>Leases and fences (leases 1, 2).</summary>
public sealed partial class ConformanceTests
{
    private const string LeaseTable = """
        PUT /v1/kv/leased?ttl=1h&cas=0||200|=true
        PUT /v1/kv/leased?ttl=2h&cas=0||200|=false
        GET /v1/kv/leased||200|[{"LockIndex":0,"Key":"leased","Flags":0,"Value":null,"Lease":"1h0m0s","CreateIndex":
        PUT /v1/kv/leased||200|=true
        GET /v1/kv/leased||200|[{"LockIndex":0,"Key":"leased","Flags":0,"Value":null,"CreateIndex":
        PUT /v1/kv/leased?ttl=30||400|=Invalid lease "30": must be a duration from 1s to 168h
        PUT /v1/kv/leased?ttl=999ms||400|Invalid lease
        PUT /v1/kv/leased?ttl=169h||400|Invalid lease
        PUT /v1/kv/leased?ttl=1h&acquire={session}||400|Conflicting flags
        PUT /v1/txn?ttl=1h|[{"KV":{"Verb":"set","Key":"leased"}}]|400|A transaction cannot have a ttl
        PUT /v1/catalog/register?ttl=1h|{"Node":"leased","Address":"a"}|400|A registration cannot have a ttl
        PUT /v1/catalog/register|{"Node":"leased","Address":"a","Lease":"1h"}|200|=true
        GET /v1/catalog/node/leased||200|{"Node":{"ID":"","Node":"leased","Address":"a","Datacenter":"dc1","TaggedAddresses":null,"Meta":null,"Lease":"1h0m0s",
        PUT /v1/catalog/register|{"Node":"leased","Address":"a","Lease":"-1s"}|500|Invalid lease
        PUT /v1/catalog/register|{"Node":"leased","SkipNodeUpdate":true,"Lease":"1h"}|500|Must provide service for a lease
        PUT /v1/catalog/register|{"Node":"{node}","Address":"a","Lease":"1h"}|500|=Node '{node}' belongs to an agent, and cannot have leases
        PUT /v1/catalog/deregister|{"Node":"leased"}|200|=true
        # The holder writes, also to the key of its lock.
        PUT /v1/kv/f?fence=1||409|=Fenced off: lock "f" is not held
        PUT /v1/kv/f?acquire={session}||200|=true
        PUT /v1/kv/f?fence=1|one|200|=true
        PUT /v1/txn?fence=1&fence-key=f|[{"KV":{"Verb":"set","Key":"f"}}]|200|{"Results":[{"KV":{"LockIndex":1,
        PUT /v1/kv/leased?fence=1&fence-key=f|kept|200|=true
        PUT /v1/kv/leased?fence=1&fence-key=f&cas=0||200|=false
        # The lock changes hands.
        PUT /v1/kv/f?release={session}&fence=1||200|=true
        PUT /v1/kv/leased?fence=1&fence-key=f||409|=Fenced off: lock "f" is not held
        PUT /v1/kv/f?acquire={other}||200|=true
        DELETE /v1/kv/leased?fence=1&fence-key=f||409|=Fenced off: lock "f" has changed hands
        DELETE /v1/kv/leased?fence=1&fence-key=f&recurse||409|Fenced off
        DELETE /v1/kv/leased?fence=1&fence-key=f&purge||409|Fenced off
        PUT /v1/txn?fence=1&fence-key=f|[{"KV":{"Verb":"delete","Key":"leased"}}]|409|{"Results":null,"Errors":[{"OpIndex":0,"What":"Fenced off
        GET /v1/kv/leased?raw||200|=kept
        DELETE /v1/kv/leased?fence=2&fence-key=f||200|=true
        # Its LockIndex starts again.
        PUT /v1/kv/f|plain|200|=true
        PUT /v1/kv/f?fence=2||409|=Fenced off: lock "f" was overwritten without a fence
        DELETE /v1/kv/f?recurse||200|=true
        PUT /v1/kv/f?acquire={other}||200|=true
        PUT /v1/kv/f?fence=1||409|Fenced off: lock "f" was deleted and created again
        DELETE /v1/kv/f||200|=true
        # A fence is never ignored.
        PUT /v1/kv/f?fence=||400|Invalid fence ""
        PUT /v1/kv/f?fence=0||400|Invalid fence
        PUT /v1/kv/f?fence=1:2:||400|Invalid fence
        PUT /v1/kv/f?fence-key=f||400|Invalid fence
        DELETE /v1/kv/f?fence=1&recurse||400|Missing fence-key
        PUT /v1/txn?fence=1|[{"KV":{"Verb":"set","Key":"f"}}]|400|Missing fence-key
        PUT /v1/txn?fence=1&fence-key=f|[{"KV":{"Verb":"get","Key":"f"}}]|400|A transaction without writes
        PUT /v1/catalog/deregister?fence=1&fence-key=f|{"Node":"leased"}|400|Only writes of keys and transactions
        """;
}
