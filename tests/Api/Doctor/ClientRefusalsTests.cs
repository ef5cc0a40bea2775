using System.Net;
using Praetor.Api.Hosting.Doctor;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Tests.Support;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Doctor;

/// <summary>Which refusals a server keeps, and for how long.</summary>
public sealed class ClientRefusalsTests
{
    private readonly ManualTime _time = new();
    private readonly ClientRefusals _refusals;
    private bool _hasState = true;
    private Member[] _members =
        [Client("c1", "10.0.0.1"), Client("c2", "10.0.0.1"), Client("c3", "10.0.0.3"), Client("s1", "10.0.0.4", role: "consul")];

    public ClientRefusalsTests() => _refusals = new ClientRefusals(() => _members, () => _hasState, _time);

    [Theory]
    [InlineData(1, 0, 5, false)]
    [InlineData(3, 1, 0, false)]
    [InlineData(2, 4, 19, true)]
    [InlineData(2, 4, 20, false)]
    [InlineData(5, 30, 0, false)]
    public void A_refusal_counts_while_it_recurs(int times, int pauseSeconds, int quietSeconds, bool counts)
    {
        for (int i = 1; i <= times; i++)
        {
            _refusals.Note("c1", RefusalCause.Enrollment);
            _time.Advance(TimeSpan.FromSeconds(i < times ? pauseSeconds : quietSeconds));
        }

        Assert.Equal(counts ? "c1" : "", Named());
    }

    [Theory]
    [InlineData("10.0.0.1", "c3", "c3")]
    [InlineData("10.0.0.1", "", "c1 c2")]
    [InlineData("::ffff:10.0.0.3", "", "c3")]
    [InlineData("10.0.0.1", "stranger", "")]
    [InlineData("10.0.0.9", "", "")]
    [InlineData("10.0.0.4", "", "")]
    public void A_caller_is_known_by_its_name_or_else_by_its_address(string source, string name, string expected)
    {
        RefuseTwice(new RefusedCaller(IPAddress.Parse(source), name, RefusalCause.Handshake));

        Assert.Equal(expected, Named());
    }

    [Fact]
    public void The_refusals_of_a_server_that_starts_count_only_if_they_go_on()
    {
        _hasState = false;
        RefuseTwice(new RefusedCaller(IPAddress.None, "c1", RefusalCause.UntrustedCertificate));
        RefuseTwice(new RefusedCaller(IPAddress.None, "c2", RefusalCause.UntrustedCertificate));

        _hasState = true;
        _refusals.Note("c2", RefusalCause.UntrustedCertificate);

        Assert.Equal("c2", Named());
    }

    [Fact]
    public void A_member_that_has_failed_is_forgotten()
    {
        RefuseTwice(new RefusedCaller(IPAddress.None, "c1", RefusalCause.Hello));

        _members = [_members[0] with { Status = MemberStatus.Failed }];

        Assert.Empty(_refusals.Lasting());
    }

    private static Member Client(string name, string address, string role = "node") => new()
    {
        Name = name,
        Addr = address,
        Status = MemberStatus.Alive,
        Tags = new Dictionary<string, string> { ["role"] = role },
    };

    private void RefuseTwice(RefusedCaller caller)
    {
        _refusals.Note(caller);
        _time.Advance(TimeSpan.FromSeconds(4));
        _refusals.Note(caller);
    }

    private string Named() => string.Join(' ', _refusals.Lasting()
        .Select(refused => _members.Single(member => ClientContacts.MarkOf(member.Id, member.Name) == refused.Mark).Name).Order());
}
