using System.Text;
using Generated.Models;
using Generated.V1;
using Generated.V1.Kv.Item;
using Xunit;

namespace Praetor.Tests.OpenApi;

/// <summary>Tasks with keys, sessions, locks and snapshots. Each may rely on those before it.</summary>
internal sealed class KeyTasks(V1RequestBuilder v1)
{
    /// <summary>The flags that clients give the keys of a semaphore. They exceed a signed number of 64 bits.</summary>
    private const ulong SemaphoreFlags = 0xe0f69a2baa414de0;

    private string _session = "";

    public Func<Task>[] All =>
    [
        Write_and_read_a_key, Store_large_flags, List_the_keys_of_a_folder, Write_only_what_has_not_changed, Run_a_transaction,
        Create_and_renew_a_session, Take_a_lock, Release_a_lock_by_ending_its_session, Delete_one_key_and_then_its_folder,
        Save_and_restore_a_snapshot,
    ];

    private async Task Write_and_read_a_key()
    {
        Assert.True(await v1.Kv["app/color"].PutAsync(BodyOf("blue")));

        Assert.Equal("blue", await ValueAsync("app/color"));
    }

    private async Task Store_large_flags()
    {
        await v1.Kv["app/flagged"].PutAsync(BodyOf(""), static request => request.QueryParameters.Flags = SemaphoreFlags);

        Assert.Equal(SemaphoreFlags, (await ReadAsync("app/flagged")).Flags);
    }

    private async Task List_the_keys_of_a_folder() => Assert.Equal(
        ["app/color", "app/flagged"],
        await v1.Kv["app"].EmptyPathSegment.GetAsync(static request => request.QueryParameters.Keys = GetKeysQueryParameterType.True));

    private async Task Write_only_what_has_not_changed()
    {
        long? index = (await ReadAsync("app/color")).ModifyIndex;

        Assert.True(await v1.Kv["app/color"].PutAsync(BodyOf("red"), request => request.QueryParameters.Cas = index));
        Assert.False(await v1.Kv["app/color"].PutAsync(BodyOf("green"), request => request.QueryParameters.Cas = index));
    }

    private async Task Run_a_transaction()
    {
        TxnAnswer? answer = await v1.Txn.PutAsync(
        [
            new() { KV = new() { Verb = TxnKeyVerb.Set, Key = "app/size", Value = Convert.ToBase64String("10"u8) } },
            new() { KV = new() { Verb = TxnKeyVerb.Get, Key = "app/color" } },
        ]);

        Assert.Equal(["app/size", "app/color"], answer!.Results!.Select(static result => result.KV!.Key));
    }

    private async Task Create_and_renew_a_session()
    {
        _session = (await v1.Session.Create.PutAsync(new() { Name = "worker", TTL = "10m" }))!.ID!;

        Session renewed = Assert.Single((await v1.Session.Renew[_session].PutAsync())!);

        Assert.Equal(15_000_000_000, renewed.LockDelay);
    }

    private async Task Take_a_lock()
    {
        Assert.True(await v1.Kv["leader"].PutAsync(BodyOf("me"), request => request.QueryParameters.Acquire = _session));

        Assert.Equal(_session, (await ReadAsync("leader")).Session);
    }

    private async Task Release_a_lock_by_ending_its_session()
    {
        Assert.True(await v1.Session.Destroy[_session].PutAsync());

        Assert.Null((await ReadAsync("leader")).Session);
    }

    private async Task Delete_one_key_and_then_its_folder()
    {
        await v1.Kv["app/"].DeleteAsync();
        Assert.Equal("red", await ValueAsync("app/color"));

        await v1.Kv["app/"].DeleteAsync(static request => request.QueryParameters.Recurse = DeleteRecurseQueryParameterType.True);

        List<KeyValue>? left = await v1.Kv[""].GetAsync(
            static request => request.QueryParameters.Recurse = GetRecurseQueryParameterType.True);
        Assert.Equal("leader", Assert.Single(left!).Key);
    }

    private async Task Save_and_restore_a_snapshot()
    {
        using var archive = new MemoryStream();
        await (await v1.Snapshot.GetAsync())!.CopyToAsync(archive);
        await v1.Kv["leader"].PutAsync(BodyOf("another"));

        await v1.Snapshot.PutAsync(new MemoryStream(archive.ToArray()));

        Assert.Equal("me", await ValueAsync("leader"));
    }

    private static MemoryStream BodyOf(string text) => new(Encoding.UTF8.GetBytes(text));

    private async Task<KeyValue> ReadAsync(string key) => Assert.Single((await v1.Kv[key].GetAsync())!);

    private async Task<string> ValueAsync(string key) => Encoding.UTF8.GetString(Convert.FromBase64String((await ReadAsync(key)).Value!));
}
