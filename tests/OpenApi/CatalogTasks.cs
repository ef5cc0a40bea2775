using Generated.Models;
using Generated.V1;
using Xunit;

namespace Praetor.Tests.OpenApi;

/// <summary>Tasks with services, checks and prepared queries. Each may rely on those before it.</summary>
internal sealed class CatalogTasks(V1RequestBuilder v1)
{
    public Func<Task>[] All =>
    [
        Find_the_leader, List_the_members, Register_a_service, Report_that_its_check_passes, Find_its_healthy_instances,
        Read_the_services_of_a_node, Run_a_prepared_query, Deregister_the_service,
    ];

    private async Task Find_the_leader() => Assert.Equal([(await v1.Status.Leader.GetAsync())!], await v1.Status.Peers.GetAsync());

    private async Task List_the_members() => Assert.Equal(1, Assert.Single((await v1.Agent.Members.GetAsync())!).Status);

    private async Task Register_a_service()
    {
        await v1.Agent.Service.Register.PutAsync(new() { Name = "web", Port = 9000, Tags = ["v1"], Check = new() { TTL = "10m" } });

        Assert.Equal(9000, (await v1.Agent.Service["web"].GetAsync())!.Port);
    }

    private async Task Report_that_its_check_passes()
    {
        await v1.Agent.Check.Update["service:web"].PutAsync(new() { Status = CheckUpdate_Status.Passing, Output = "ready" });

        Assert.Equal("passing", (await v1.Agent.Health.Service.Id["web"].GetAsync())!.AggregatedStatus);
    }

    /// <summary>A blocking query waits until the new status has reached the catalog.</summary>
    private async Task Find_its_healthy_instances()
    {
        Check check = Assert.Single((await v1.Health.Checks["web"].GetAsync())!);
        long? index = check.Status == "passing" ? null : check.ModifyIndex;

        List<Instance>? found = await v1.Health.Service["web"].GetAsync(request =>
            request.QueryParameters = new() { Passing = true, Tag = ["v1"], Index = index, Wait = "1m" });

        Assert.Equal(9000, Assert.Single(found!).Service!.Port);
    }

    private async Task Read_the_services_of_a_node()
    {
        Node node = Assert.Single((await v1.Catalog.Nodes.GetAsync())!);

        NodeWithServiceList? read = await v1.Catalog.NodeServices[node.NodeProp!].GetAsync();

        Assert.Contains(read!.Services!, static service => service.ID == "web");
    }

    private async Task Run_a_prepared_query()
    {
        await v1.Query.PostAsync(new() { Name = "any-web", Service = new() { Service = "web" } });

        QueryResult? result = await v1.Query["any-web"].Execute.GetAsync();

        Assert.Equal("web", Assert.Single(result!.Nodes!).Service!.ID);
    }

    private async Task Deregister_the_service()
    {
        await v1.Agent.Service.Deregister["web"].PutAsync();

        Assert.Empty((await v1.Catalog.Service["web"].GetAsync())!);
    }
}
