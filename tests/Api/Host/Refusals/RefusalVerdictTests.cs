using Praetor.Tests.Host.Proxies;
using static Praetor.Tests.Host.Refusals.GuardedMesh;

namespace Praetor.Tests.Host.Refusals;

/// <summary>What explain, health and doctor say about each kind of real proxy (mesh 14).</summary>
[Slow]
public sealed class RefusalVerdictTests
{
    private static readonly string[] s_services = ["inside", "outside", "envoy"];

    [Fact]
    public async Task In_a_healthy_mesh_the_first_explain_after_a_deny_confirms_it()
    {
        await using GuardedMesh mesh = await StartWithCallerAsync();

        await mesh.IntendAsync("web=deny");

        Assert.Equal([2, 2, 2], (await Task.WhenAll(s_services.Select(each => ExplainAsync(mesh, each)))).Select(static each => each.Code));
    }

    [Fact]
    public async Task The_doctor_is_critical_for_each_kind_until_the_token_is_back()
    {
        await using GuardedMesh mesh = await StartWithCallerAsync();
        await mesh.DeleteTokenAsync();
        await mesh.UntilRefusedAsync();

        string found = (await mesh.Agent.RunAsync("doctor")).Output;

        Assert.Matches("a proxy inside an agent is refused: .inside-sidecar-proxy.*it follows its intentions", found);
        Assert.Matches("`connect proxy` is refused: .outside-sidecar-proxy.*closes at a deny", found);
        Assert.Matches("an Envoy is refused: .envoy-sidecar-proxy.*closes at a deny", found);
        await mesh.CreateTokenAsync();
        await mesh.Agent.UntilAsync(
            async () => !(await mesh.Agent.RunAsync("doctor")).Output.Contains("is refused", StringComparison.Ordinal), "no refusal");
    }

    [Theory]
    [InlineData("outside")]
    [InlineData("envoy")]
    public async Task A_proxy_that_a_deny_has_closed_is_named_as_closed(string service)
    {
        string closed = $"/{service}-sidecar-proxy is closed because its token is refused since ";
        await using GuardedMesh mesh = await StartWithCallerAsync();
        await mesh.DeleteTokenAsync();

        await mesh.IntendAsync("web=deny");

        await MeshSteps.UntilTextAsync(async () => (await mesh.Agent.RunAsync("health")).Output, closed);
        (int code, string output, _) = await ExplainAsync(mesh, service);
        Assert.Equal((2, true), (code, output.Contains(closed, StringComparison.Ordinal)));
    }

    private static Task<(int Code, string Output, string Error)> ExplainAsync(GuardedMesh mesh, string service) =>
        mesh.Agent.RunAsync("connect", "explain", "web", service);

    private static async Task<GuardedMesh> StartWithCallerAsync()
    {
        GuardedMesh mesh = await StartAsync();
        await mesh.Agent.RegisterAsync("web", "'Port':1,'Connect':{'Native':true}", "root");
        foreach (string service in s_services)
            await MeshSteps.UntilTextAsync(async () => (await ExplainAsync(mesh, service)).Output, $"web reaches {service}\n");
        return mesh;
    }
}
