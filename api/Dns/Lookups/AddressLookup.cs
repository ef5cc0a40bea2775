using System.Buffers;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Lookups;

/// <summary><c>.addr</c> names, which contain the address itself (dns 2, 3). Needs no state.</summary>
public sealed class AddressLookup
{
    // The buffers are only needed until the reply is written, so they can be reused.
    private readonly byte[] _ipv4 = new byte[4];
    private readonly byte[] _ipv6 = new byte[16];

    /// <summary>Adds the address: as an answer if the type matches, otherwise as an additional record.</summary>
    public LookupOutcome Answer(LookupScope scope, Question question, RecordList answers, RecordList additional, int depth)
    {
        LabelRun subject = question.Parts.Subject;
        ReadOnlySpan<byte> hex = question.LowerName[(subject.Start + 1)..subject.End];
        byte[]? data = hex.Length switch { 8 => _ipv4, 32 => _ipv6, _ => null };
        if (data is null)
            return LookupOutcome.Invalid;
        if (depth > 0)
            data = new byte[data.Length];
        if (Convert.FromHexString(hex, data, out _, out _) != OperationStatus.Done)
            return LookupOutcome.Invalid;

        RecordType type = data.Length == 4 ? RecordType.A : RecordType.Aaaa;
        RecordList section = question.Type == type || question.Type == RecordType.Any ? answers : additional;
        section.Add(new AnswerRecord { Type = type, Owner = question.LowerOwner, Data = data, TtlS = scope.Settings.NodeTtlS });
        return LookupOutcome.Answered;
    }
}
