using System.Net;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Preview;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>Compares a DNS reply of Consul with that of the copy.</summary>
internal static class DnsComparison
{
    /// <summary>The difference that any change of an instance causes. It says nothing against Praetor.</summary>
    public const string SomeAnswers = "some of the answers";

    /// <summary>Returns what differs; null for nothing.</summary>
    /// <exception cref="IOException">The copy gives no answer.</exception>
    public static async Task<string?> RunAsync(
        IDnsListener copy, byte[] query, byte[] reply, DnsTransport transport, IPAddress? client, CancellationToken cancellation)
    {
        Records consul = Records.Of(query, reply), same = await AskAsync(transport).ConfigureAwait(false);
        if (consul.Code != same.Code)
            return $"{same.Code} for {consul.Code}";
        if (consul.Answers.SetEquals(same.Answers) && consul.Addresses.IsSubsetOf(same.Addresses))
            return null;
        // Each side has picked some records at random, as many as fit. TCP gives all.
        Records all = transport == DnsTransport.Tcp ? same : await AskAsync(DnsTransport.Tcp).ConfigureAwait(false);
        bool isCut = same.Answers.Count < all.Answers.Count && consul.Answers.Count > 0;
        if (!consul.Answers.IsSubsetOf(all.Answers) || (!isCut && consul.Answers.Count != all.Answers.Count))
            return consul.Answers.Overlaps(all.Answers) ? SomeAnswers : "the answers";
        return consul.Addresses.IsSubsetOf(all.Addresses) ? null : "the additional addresses";

        async Task<Records> AskAsync(DnsTransport by) =>
            await copy.QueryAsync(query, by, client, null, cancellation).ConfigureAwait(false) is { } answer && (answer[3] & 0xF) != 2
                ? Records.Of(query, answer)
                : throw new IOException("no answer");
    }

    private sealed record Records(string Code, HashSet<string> Answers, HashSet<string> Addresses)
    {
        public static Records Of(byte[] query, byte[] reply)
        {
            // Consul also answers with records of other types, and resolves an alias whatever the type (dns 3, 5).
            _ = DnsRequestParser.Parse(query, out DnsRequest question);
            bool isAlias = new MessageText(reply).ReadSection(out _, only: RecordType.Cname).Count > 0;
            var text = new MessageText(reply);
            List<string> answers = text.ReadSection(out _, only: isAlias ? RecordType.Cname : question.Type);
            text.ReadSection(out _);
            List<string> addresses = text.ReadSection(out _, onlyAddresses: true);
            return new(text.Code, new(answers, StringComparer.OrdinalIgnoreCase), new(addresses, StringComparer.OrdinalIgnoreCase));
        }
    }
}
