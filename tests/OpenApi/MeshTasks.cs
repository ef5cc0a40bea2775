using Generated.Models;
using Generated.V1;
using Xunit;

namespace Praetor.Tests.OpenApi;

/// <summary>Tasks with config entries, intentions and certificates. Each may rely on those before it.</summary>
internal sealed class MeshTasks(V1RequestBuilder v1)
{
    public Func<Task>[] All =>
    [
        Write_and_read_a_config_entry, List_the_entries_of_a_kind, Write_back_a_changed_entry, Delete_an_entry, Deny_calls_by_an_intention,
        Read_the_roots_of_the_mesh,
    ];

    private async Task Write_and_read_a_config_entry()
    {
        ServiceDefaults defaults = new() { Kind = ServiceDefaults_Kind.ServiceDefaults, Name = "web", Protocol = "http" };

        Assert.True(await v1.Config.PutAsync(new() { ServiceDefaults = defaults }));

        Assert.Equal("http", (await v1.Config["service-defaults"]["web"].GetAsync())!.ServiceDefaults!.Protocol);
    }

    /// <summary>Among so many entries, some have a hash that exceeds a signed number of 64 bits.</summary>
    private async Task List_the_entries_of_a_kind()
    {
        string[] names = [.. Enumerable.Range(0, 10).Select(static number => $"api{number}")];
        foreach ((int seconds, string name) in names.Index())
        {
            ServiceResolver resolver = new() { Kind = ServiceResolver_Kind.ServiceResolver, Name = name, ConnectTimeout = $"{seconds}s" };
            await v1.Config.PutAsync(new() { ServiceResolver = resolver });
        }

        List<ConfigEntry>? entries = await v1.Config["service-resolver"].GetAsync();

        Assert.Equal(names, entries!.Select(static entry => entry.ServiceResolver!.Name));
        Assert.Contains(entries!, static entry => entry.ServiceResolver!.Hash > long.MaxValue);
    }

    private async Task Write_back_a_changed_entry()
    {
        ConfigEntry entry = (await v1.Config["service-resolver"]["api2"].GetAsync())!;
        entry.ServiceResolver!.RequestTimeout = "1m";

        Assert.True(await v1.Config.PutAsync(entry, request => request.QueryParameters.Cas = entry.ServiceResolver.ModifyIndex));

        ServiceResolver stored = (await v1.Config["service-resolver"]["api2"].GetAsync())!.ServiceResolver!;
        Assert.Equal(("2s", "1m0s"), (stored.ConnectTimeout, stored.RequestTimeout));
    }

    private async Task Delete_an_entry()
    {
        await v1.Config["service-defaults"]["web"].DeleteAsync();

        Assert.Empty((await v1.Config["service-defaults"].GetAsync())!);
    }

    private async Task Deny_calls_by_an_intention()
    {
        await v1.Connect.Intentions.Exact.PutAsync(
            new() { Action = "deny" }, static request => request.QueryParameters = new() { Source = "web", Destination = "db" });

        IntentionVerdict? verdict = await v1.Connect.Intentions.Check.GetAsync(
            static request => request.QueryParameters = new() { Source = "web", Destination = "db" });

        Assert.False(verdict!.Allowed);
    }

    private async Task Read_the_roots_of_the_mesh()
    {
        Roots roots = (await v1.Connect.Ca.Roots.GetAsync())!;

        Assert.Equal(roots.ActiveRootID, Assert.Single(roots.RootsProp!).ID);
    }
}
