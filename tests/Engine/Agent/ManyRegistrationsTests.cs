using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Sync;
using Praetor.Tests.Support;

namespace Praetor.Tests.Agent;

/// <summary>A change on an agent concerns only what it changes, however many registrations there are.</summary>
public sealed class ManyRegistrationsTests : IDisposable
{
    private readonly LocalState _state =
        new(AgentHarness.Options, new CheckRunnerOptions(), new ManualTime(), new Random(1), NullLogger.Instance);

    private readonly List<string> _woken = [];

    public ManyRegistrationsTests()
    {
        foreach (string id in Enumerable.Range(0, 200).Select(static i => $"s{i}"))
        {
            _state.Put(Service(id, id), [Check($"of {id}", id)]);
            _state.Followers.Add(id, () => _woken.Add(id));
        }
    }

    public void Dispose() => _state.Dispose();

    [Fact]
    public void A_result_wakes_the_aliases_of_its_service_and_no_proxy()
    {
        _state.ServiceChanged += _woken.Add;
        _state.Report("of s7", CheckStatus.Passing, "");
        Assert.Equal(["s7"], _woken);
    }

    [Fact]
    public void A_check_of_the_node_wakes_all_aliases()
    {
        _state.Put(Check("disk", ""));
        Assert.Equal(200, _woken.Count);
    }

    [Fact]
    public void A_check_that_moves_wakes_the_aliases_of_both_services()
    {
        _state.Put(Check("of s1", "s2"));
        _state.Put(Service("s4", "s4"), [Check("of s3", "s4")]);
        Assert.Equal(["s1", "s2", "s3", "s4"], _woken);
    }

    [Fact]
    public void A_registration_and_a_deregistration_name_their_service()
    {
        List<string> changed = [];
        _state.ServiceChanged += changed.Add;
        _state.Put(Service("new", "new"), []);
        _state.RemoveService("s7");
        Assert.Equal(["new", "s7"], changed);
    }

    [Fact]
    public void A_sync_that_begins_copies_nothing_of_what_is_pending()
    {
        Assert.InRange(AllocatedBytes.InSteadyState(() => _state.TakePending()), 0, 500);
        Assert.Equal(200, _state.TakePending().Local.UnsyncedChecks.Count());
    }

    [Fact]
    public void The_indexes_agree_with_a_scan_after_random_changes()
    {
        var random = new Random(1);
        string[] ids = ["a", "A", "b", "B", "c", "d", "e", "f"];
        string Any() => ids[random.Next(ids.Length)];
        LocalSnapshot local = LocalSnapshot.Empty;
        for (int step = 0; step < 2000; step++)
        {
            string id = Any();
            local = random.Next(6) switch
            {
                0 => local.WithService(id, null),
                1 => local.WithCheck(id, null),
                2 or 3 => local.WithService(id, Service(id, Any(), random.Next(8), Any()) with { InSync = random.Next(2) == 0 }),
                _ => local.WithCheck(id, Check(id, Any()) with { InSync = random.Next(2) == 0 }),
            };

            (string key, int min) = (Any(), random.Next(1, 8));
            bool IsKey(string other) => other.Equals(key, StringComparison.OrdinalIgnoreCase);
            int FirstFree(IEnumerable<int> used) => Enumerable.Range(min, 9).Except(used).First();
            LocalService[] services = [.. local.Services.Values];
            LocalCheck[] checks = [.. local.Checks.Values];
            Assert.Equal(checks.Where(check => check.Record.ServiceId == key), local.ChecksOfService(key));
            Assert.Equal(services.Where(service => service.Record.Name == key), local.ServicesNamed(key));
            Assert.Equal(checks.Where(static check => !check.InSync), local.UnsyncedChecks);
            Assert.Equal(services.Where(static service => !service.InSync), local.UnsyncedServices);
            Assert.Same(Array.Find(checks, check => IsKey(check.Record.CheckId)), local.FindCheckIgnoringCase(key));
            Assert.Same(Array.Find(services, service => IsKey(service.Record.Id)), local.FindServiceIgnoringCase(key));
            Assert.Same(Array.Find(services, service => service.ExposedServiceId == key), local.FindExposingProxy(key));
            Assert.Equal(FirstFree(services.Select(static service => service.Record.Port)), local.ServicePorts.FirstFree(min));
        }
    }

    private static LocalService Service(string id, string name, int port = 80, string exposed = "") => new()
    {
        Record = new ServiceRecord
        {
            Id = id,
            Name = name,
            Port = port,
            Kind = ServiceKinds.ConnectProxy,
            Proxy = new ServiceProxy { DestinationServiceId = exposed, ExposeChecks = true },
        },
    };

    private static LocalCheck Check(string id, string serviceId) => new()
    {
        Record = new CheckRecord { CheckId = id, ServiceId = serviceId, Status = CheckStatus.Critical },
    };
}
