using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Peering;

namespace Praetor.Api.Dns.Lookups;

/// <summary><c>.virtual</c> names: the virtual address of a service in the mesh (dns 2, 5).</summary>
public sealed class VirtualLookup
{
    // The buffers are only needed until the reply is written.
    private readonly byte[] _ipv4 = new byte[4];
    private readonly byte[] _ipv6 = new byte[16];

    /// <summary>Adds the IPv4 address, and at an agent with IPv6 the other one (mesh 6.1). One of another type is additional.</summary>
    public LookupOutcome Answer(LookupScope scope, Question question, RecordList answers, RecordList additional, int depth)
    {
        Span<char> buffer = stackalloc char[DnsLimits.NameChars];
        string name = question.Text(question.Parts.Subject, buffer).ToString();
        if (!question.Parts.Peer.IsEmpty)
            name = PeeringTable.Qualified(question.PeerName(), name);
        if (scope.Tables.VirtualIps.Find(name) is not { } assigned)
            return LookupOutcome.Answered;
        Add(RecordType.A, assigned.Ranges.IPv4, _ipv4);
        if (scope.Settings.Options.HasIPv6)
            Add(RecordType.Aaaa, assigned.Ranges.IPv6, _ipv6);
        return LookupOutcome.Answered;

        void Add(RecordType type, VirtualRange range, byte[] kept)
        {
            byte[] address = depth > 0 ? new byte[kept.Length] : kept;
            range.Write(assigned.Number, address);
            RecordList section = question.Type == type || question.Type == RecordType.Any ? answers : additional;
            section.Add(new AnswerRecord { Type = type, Owner = question.LowerOwner, Data = address, TtlS = scope.Settings.NodeTtlS });
        }
    }
}
