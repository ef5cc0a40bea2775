namespace Praetor.Tests.Executable.Datacenters;

/// <summary>Replication tokens, restores, and a primary without its data.</summary>
public sealed partial class FailureTableTests
{
    [Theory]
    [InlineData("weak", "may not read all config entries")]
    [InlineData("deleted", "ACL not found")]
    public async Task A_replication_token_that_is_too_weak_or_deleted_is_named_and_deletes_nothing_28(string fault, string error)
    {
        (string accessor, string secret) = await sites.TokenAsync("acl = \"write\" operator = \"write\" service_prefix \"open\" { policy = \"read\" }");
        await sites.WriteEntryAsync($"hidden-{fault}");
        await sites.Asking.UntilEntryAsync($"hidden-{fault}");
        if (fault == "deleted")
            await sites.Primary.UntilAsync($"DELETE acl/token/{accessor}", "^200");

        await UseAsync(secret);
        await sites.WriteEntryAsync($"open-{fault}");
        await sites.Asking.UntilAsync("GET acl/replication", $"\"config-entries\",\"Index\":[1-9][^}}]*{error}");
        await sites.WriteEntryAsync($"later-{fault}");
        string kept = await sites.Asking.AskAsync($"GET config/service-defaults/hidden-{fault}");
        await UseAsync(Sites.Management);

        Assert.Matches("^200", kept);
        await sites.Asking.UntilEntryAsync($"later-{fault}");

        Task UseAsync(string token) => sites.Asking.UntilAsync("PUT agent/token/replication", "^200", $$"""{"Token": "{{token}}"}""");
    }

    [Fact]
    public async Task Secondaries_follow_a_primary_back_to_an_older_snapshot()
    {
        string archive = await ArchiveBeforeAsync("taken-back");

        await sites.Primary.UntilAsync("PUT snapshot", "^200", archive);

        await sites.Copying.UntilEntryAsync("taken-back", 404);
        await sites.Asking.UntilEntryAsync("taken-back", 404);
    }

    [Fact]
    public async Task A_snapshot_of_the_primary_in_a_secondary_brings_its_keys_and_the_copies_are_corrected()
    {
        await sites.Primary.UntilAsync("PUT kv/of-the-primary", "^200");
        string archive = await ArchiveBeforeAsync("corrected");
        string own = await sites.Asking.UntilAsync("GET snapshot", "^200 (.*)");

        await sites.Asking.UntilAsync("PUT snapshot", "^200", archive);

        await sites.Asking.UntilAsync("GET kv/of-the-primary", "^200");
        await sites.Asking.UntilEntryAsync("corrected");
        await sites.Asking.UntilAsync("PUT snapshot", "^200", own);
    }

    [Fact]
    public async Task A_primary_that_starts_empty_changes_neither_copies_nor_roots_until_its_snapshot_is_restored()
    {
        await sites.WriteEntryAsync("saved");
        string archive = await ArchiveBeforeAsync("unsaved");
        string root = await sites.Asking.UntilAsync("GET connect/ca/roots", "\"ActiveRootID\":\"([^\"]+)");

        sites.Kill("s1.dc1");
        sites.Erase("s1.dc1");
        await sites.MendAsync();

        await sites.Asking.UntilAsync("GET acl/replication", "new cluster that has none of the [0-9]+ config-entries");
        await sites.Asking.UntilEntryAsync("unsaved");
        await sites.Asking.WaitAsync(() => Task.FromResult(sites.Asking.Output.Contains("its root is not taken", StringComparison.Ordinal)), "refusal of the new root");
        Assert.Contains($"\"ActiveRootID\":\"{root}", await sites.Asking.AskAsync("GET connect/ca/roots"), StringComparison.Ordinal);
        await sites.Primary.UntilAsync("PUT snapshot", "^200", archive);
        await sites.Asking.UntilEntryAsync("unsaved", 404);
        await sites.Asking.UntilEntryAsync("saved");
    }

    /// <summary>Returns an archive of the primary that lacks an entry which all datacenters have.</summary>
    private async Task<string> ArchiveBeforeAsync(string entry)
    {
        await sites.Asking.UntilAsync("GET connect/ca/roots", "CERTIFICATE");
        string archive = await sites.Primary.UntilAsync("GET snapshot", "^200 (.*)");
        await sites.WriteEntryAsync(entry);
        await Task.WhenAll(sites.Copying.UntilEntryAsync(entry), sites.Asking.UntilEntryAsync(entry));
        return archive;
    }
}
