using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Answers;

/// <summary>A reply under construction, reused for each query. Not thread-safe.</summary>
public sealed class Reply
{
    /// <summary>Response code.</summary>
    public ResponseCode Code { get; set; }

    /// <summary>Answer section.</summary>
    public RecordList Answers { get; } = new();

    /// <summary>Authority section. The data of its SOA record is in <see cref="Soa"/>.</summary>
    public RecordList Authority { get; } = new();

    /// <summary>Additional section, without OPT.</summary>
    public RecordList Additional { get; } = new();

    /// <summary>Data of the SOA record, if there is one.</summary>
    public SoaFields Soa { get; set; }

    /// <summary>AA flag.</summary>
    public bool IsAuthoritative { get; set; }

    /// <summary>True if the size rules of the domain apply. They do not apply to <c>arpa.</c>.</summary>
    public bool IsTrimmable { get; set; }

    /// <summary>
    /// True if the answer depends on the client's subnet. With NOERROR, the scope is then the prefix of that subnet (dns 6).
    /// </summary>
    public bool HasSubnetScope { get; set; }

    /// <summary>Resets the reply: NOERROR, authoritative, without records.</summary>
    public void Clear()
    {
        Code = ResponseCode.NoError;
        Answers.Clear();
        Authority.Clear();
        Additional.Clear();
        Soa = default;
        IsAuthoritative = true;
        IsTrimmable = true;
        HasSubnetScope = false;
    }

    /// <summary>Removes all records and sets an error code.</summary>
    public void Fail(ResponseCode code)
    {
        Answers.Clear();
        Authority.Clear();
        Additional.Clear();
        Code = code;
    }

    /// <summary>Adds the SOA record to a section.</summary>
    public void AddSoa(RecordList section, in SoaFields soa)
    {
        Soa = soa;
        section.Add(new AnswerRecord { Type = RecordType.Soa, Owner = soa.Domain!.Apex, TtlS = soa.Options.MinTtlS });
    }
}
