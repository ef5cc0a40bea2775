using System.Buffers.Binary;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Recursion;
using Praetor.Api.Dns.Wire;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core;

namespace Praetor.Api.Integrations.CloudJoin;

/// <summary>Finds members in SRV records (clouds 5). The runtime resolves only addresses, so this asks the name servers itself.</summary>
internal sealed class SrvProvider : ICloudProvider
{
    private const string ResolverFile = "/etc/resolv.conf";

    /// <summary>Priority, weight and port stand before the target (RFC 2782).</summary>
    private const int TargetOffset = 6;

    private const int TruncatedBit = 2;

    /// <inheritdoc/>
    public string[] Keys { get; } = ["service", "proto", "domain"];

    /// <inheritdoc/>
    public string[] RequiredKeys => ["service", "domain"];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> FindAsync(CloudJoinLine line, CloudClient client, CancellationToken cancellation)
    {
        string name = $"_{line.Need("service")}._{Texts.FirstOf(line.Get("proto"), "tcp")}.{line.Need("domain")}";
        if (WireName.TryCreate(name, null) is not { } whole)
            throw new IOException("service, proto and domain make no DNS name");
        List<string> servers = [];
        List<WireName> names = [whole];
        foreach (string row in (await client.NeedFileAsync(ResolverFile, ResolverFile, cancellation).ConfigureAwait(false)).Split('\n'))
        {
            string[] words = row.Split('#', ';')[0].Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
            if (words is ["nameserver", string server, ..])
                servers.Add(server);
            for (int i = 1; i < words.Length && words[0] is "search" or "domain"; i++)
            {
                if (WireName.TryCreate($"{name}.{words[i]}", null) is { } longer)
                    names.Add(longer);
            }
        }

        var options = new DnsOptions { Recursors = servers };
        var recursors = new Recursors(() => options, client.Time, NullLogger.Instance);
        bool isAnswered = false;
        foreach (WireName each in names)
        {
            byte[] question = QuestionPacket.Of(each.ToWire(), RecordType.Srv);
            byte[]? reply = await recursors.ForwardAsync(question, DnsTransport.Udp, cancellation).ConfigureAwait(false);
            if (reply is not null && (reply[2] & TruncatedBit) != 0)
                reply = await recursors.ForwardAsync(question, DnsTransport.Tcp, cancellation).ConfigureAwait(false);
            if (reply is not null && TargetsOf(reply) is { Count: > 0 } targets)
                return targets;
            isAnswered |= reply is not null;
        }

        throw new IOException(isAnswered ? "the name has no SRV record" : $"no name server of {ResolverFile} gives an answer");
    }

    /// <summary>Priorities and weights do not matter, because all members are tried at once.</summary>
    private static List<string> TargetsOf(ReadOnlySpan<byte> reply)
    {
        List<string> targets = [];
        int offset = DnsLimits.HeaderBytes;
        for (int questions = BinaryPrimitives.ReadUInt16BigEndian(reply[4..]); questions > 0; questions--)
        {
            if (!WireReader.TrySkipName(reply, ref offset))
                return targets;
            offset += 4;
        }

        for (int answers = BinaryPrimitives.ReadUInt16BigEndian(reply[6..]); answers > 0; answers--)
        {
            if (!WireReader.TryReadRecord(reply, ref offset, out RecordType type, out _, out ReadOnlySpan<byte> data))
                break;
            // The root as a target says that there is no such service.
            if (type == RecordType.Srv && data.Length > TargetOffset
                && WireReader.ReadName(reply, offset - data.Length + TargetOffset) is { Length: > 1 } target)
                targets.Add($"{NameText.ToText(target)[..^1]}:{BinaryPrimitives.ReadUInt16BigEndian(data[4..])}");
        }

        return targets;
    }
}
