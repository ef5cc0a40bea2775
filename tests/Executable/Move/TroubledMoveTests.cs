using System.Net;
using System.Net.Sockets;
using Praetor.Tests.Support;
using static Praetor.Tests.Executable.Move.MovingCluster;

namespace Praetor.Tests.Executable.Move;

/// <summary>A move in which operators err and hosts fail (move 1, 6). One test, since a cluster moves only once.</summary>
public sealed class TroubledMoveTests : IDisposable
{
    private const string Operator = "7d1c7a52-2f4b-4c0e-8a55-0b6f3e9d4a22";

    private readonly MovingCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Each_mistake_gets_a_clear_text_and_one_cluster_remains()
    {
        SkipUnderJit();
        await A_taken_extra_port_stops_the_start_but_not_Consul();
        await Only_a_management_token_starts_the_move();
        await Steps_need_their_phase_and_their_rights();
        await A_copy_without_a_majority_is_formed_anew();
        await A_client_that_has_not_moved_stops_the_switch();
        await A_host_in_the_move_does_not_start_without_the_variable();
        await An_old_Envoy_stops_the_switch();
        await A_kept_program_that_is_gone_stops_the_switch_before_its_hold();
        await Of_two_operators_one_switches();
        await A_server_whose_Consul_has_run_again_waits_for_the_operator();
        await A_host_that_was_down_takes_over_after_the_finish();
    }

    private TcpListener TakeExtraPort(string node)
    {
        var other = new TcpListener(IPAddress.Parse(_cluster.AddressOf(node)), 8305);
        other.Start();
        return other;
    }

    private async Task A_taken_extra_port_stops_the_start_but_not_Consul()
    {
        using (TakeExtraPort("s3"))
        {
            Array.ForEach([.. Servers, "c1"], node => _cluster.Start(node));
            _cluster.Start("c2", child: null);
            await _cluster.SaysAsync("s3", $"{_cluster.AddressOf("s3")}:8305");
            await _cluster.FormedAsync("c1", "c2");
            await _cluster.ExtraPortsAsync(areOpen: true, "s1", "s2");

            await _cluster.ExpectAsync("s1", $"PUT {Route}/start", 409, $"{_cluster.AddressOf("s3")}:8305");
            await _cluster.ExpectAsync("s3", "PUT /v1/kv/a", body: "before");
        }

        await _cluster.ExtraPortsAsync(areOpen: true);
    }

    private async Task Only_a_management_token_starts_the_move()
    {
        await _cluster.ExpectAsync("c1", "PUT /v1/acl/policy", body: """{"Name":"operate","Rules":"operator = \"write\""}""");
        await _cluster.ExpectAsync("c1", "PUT /v1/acl/token", body: $$"""{"SecretID":"{{Operator}}","Policies":[{"Name":"operate"}]}""");
        foreach (string token in (string[])["", Operator, $"{Guid.NewGuid()}"])
            await _cluster.ExpectAsync("s1", $"PUT {Route}/start", 403, "GET /v1/snapshot", token: token);
        foreach (string step in (string[])["rehearse", "switch", "finish"])
            await _cluster.ExpectAsync("s1", $"PUT {Route}/{step}", 409, "run `praetor move start`");

        await _cluster.ExpectAsync("s1", $"PUT {Route}/start", text: "\"copying\"");
        await _cluster.StatesAsync("front consul front front front");
    }

    private async Task Steps_need_their_phase_and_their_rights()
    {
        await _cluster.ExpectAsync("c1", $"PUT {Route}/finish", 409, "Consul is the authority");
        await _cluster.ExpectAsync("c1", $"GET {Route}", 403, "operator:read", token: "");
        await _cluster.ExpectAsync("c1", $"PUT {Route}/start", 403, "acl:write", token: Operator);
        foreach (string step in (string[])["rehearse", "switch", "finish"])
            await _cluster.ExpectAsync("c1", $"PUT {Route}/{step}", 403, "acl:write", token: Operator);
    }

    private async Task A_copy_without_a_majority_is_formed_anew()
    {
        Array.ForEach(["s2", "s3"], node => _cluster[node].Kill());
        // The stand-in does not start beside a stored revision, so the fronts must learn none before it runs.
        using (TcpListener second = TakeExtraPort("s2"), third = TakeExtraPort("s3"))
        {
            foreach (string node in (string[])["s2", "s3"])
            {
                Directory.Delete(_cluster.PathOf(node, "praetor-move"), recursive: true);
                _cluster.Start(node);
            }

            await _cluster.FormedAsync("c1", "c2");
            await _cluster.SaysAsync("s1", "is formed anew");
        }

        await _cluster.StatesAsync("front consul front front front");
    }

    private async Task A_client_that_has_not_moved_stops_the_switch()
    {
        await _cluster.ExpectAsync("c1", $"PUT {Route}/switch", 409, "c2: no Praetor reports from there");
        await _cluster.ExpectAsync("c1", $"GET {Route}", text: "\"Attempt\":1000");

        await _cluster.ExpectAsync("c2", "PUT /v1/agent/service/register", body: """{"Name":"web"}""");
        _cluster["c2"].Kill();
        // With seeds, the front could store a revision before a slow stand-in has started.
        _cluster.Start("c2", hasSeeds: false);
        await _cluster.SaysAsync("c2", "phase=Copying");
        await _cluster.StatesAsync("front front front front front");
    }

    private async Task A_host_in_the_move_does_not_start_without_the_variable()
    {
        _cluster["c2"].Kill();

        Assert.Equal(1, await _cluster.Start("c2", child: null).ExitAsync());
        Assert.Contains("has not switched. Set PRAETOR_MOVE_FROM", _cluster["c2"].Output, StringComparison.Ordinal);
        await _cluster.StatesAsync("front down front front front");
    }

    private async Task An_old_Envoy_stops_the_switch()
    {
        await _cluster.ExpectAsync("c1", $"PUT {Route}/switch?envoy-version=1.28.7", 409, "Upgrade each Envoy");
        await _cluster.ExpectAsync("c1", $"PUT {Route}/switch?envoy-version=new", 400, "envoy-version must be");
    }

    private async Task A_kept_program_that_is_gone_stops_the_switch_before_its_hold()
    {
        string kept = _cluster.PathOf("", "consul");
        File.Move(kept, $"{kept}.gone");

        await _cluster.ExpectAsync("c1", $"PUT {Route}/switch?give-up=s1&give-up=s2&give-up=s3", 409, kept);

        Assert.DoesNotContain("phase=Holding", _cluster["s1"].Output, StringComparison.Ordinal);
        File.Move($"{kept}.gone", kept);
    }

    private async Task Of_two_operators_one_switches()
    {
        Reply[] replies = await Task.WhenAll(
            _cluster.AskAsync("c1", $"PUT {Route}/switch"), _cluster.AskAsync("s2", $"PUT {Route}/switch"));

        Assert.True(replies is [{ Status: 200 }, { Status: 409 }] or [{ Status: 409 }, { Status: 200 }],
            $"{replies[0].Body}\n{replies[1].Body}");
        await _cluster.StatesAsync("praetor down praetor praetor praetor");
        await _cluster.ExpectAsync("c1", $"GET {Route}", text: "\"Attempt\":1002");
        foreach (string step in (string[])["start", "rehearse", "switch"])
            await _cluster.ExpectAsync("c1", $"PUT {Route}/{step}", 409, "Praetor is the authority");
    }

    private async Task A_server_whose_Consul_has_run_again_waits_for_the_operator()
    {
        await _cluster.TakenOverAsync("s3");
        _cluster["s3"].Kill();
        string written = _cluster.PathOf("s3", "raft/raft.db"), mark = _cluster.PathOf("s3", "praetor-move/switched");
        await File.WriteAllTextAsync(written, "");
        File.SetLastWriteTimeUtc(written, File.GetLastWriteTimeUtc(mark).AddSeconds(1));

        Assert.Equal(1, await _cluster.Start("s3").ExitAsync());
        Assert.Contains($"run `touch {mark}`", _cluster["s3"].Output, StringComparison.Ordinal);

        File.SetLastWriteTimeUtc(mark, File.GetLastWriteTimeUtc(written));
        _cluster.Start("s3");
        await _cluster.SeeAsync("s3", "/v1/kv/a?raw&consistent", "before");
        await _cluster.StatesAsync("praetor down praetor praetor praetor");
    }

    private async Task A_host_that_was_down_takes_over_after_the_finish()
    {
        await _cluster.ExpectAsync("c1", $"PUT {Route}/finish", text: "\"finished\"");
        await _cluster.ExtraPortsAsync(areOpen: false);

        _cluster.Start("c2", "stranded");

        await _cluster.SetAsideAsync("c2");
        await _cluster.StatesAsync("finished finished finished finished finished");
        await _cluster.ExpectAsync("c2", "GET /v1/agent/services", text: "web");
        await _cluster.ExpectAsync("c2", "PUT /v1/kv/a", body: "after");
        foreach (string node in Servers.Append("c1"))
            await _cluster.ExpectAsync(node, "GET /v1/kv/a?raw&consistent", text: "after");
    }
}
