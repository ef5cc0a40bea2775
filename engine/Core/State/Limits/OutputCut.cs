using System.Buffers;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Txn;

namespace Praetor.Core.State.Limits;

/// <summary>
/// Cuts the outputs of stored checks in a command that is not proposed yet, so that their status fits into a full server (config 5.13).
/// The same command is always cut in the same way, so its repetition changes nothing.
/// </summary>
/// <param name="catalog">The newest catalog.</param>
/// <param name="keptChars">How much of an output stays.</param>
public sealed class OutputCut(CatalogTables catalog, int keptChars)
{
    /// <summary>The end of a text that was cut.</summary>
    public const string Mark = "[cut: low memory]";

    private int _count;

    /// <summary>Changes a command in place, and returns the number of texts that were cut. Its headers stay.</summary>
    public int Rewrite(CommandBuffer command)
    {
        _count = 0;
        ReadOnlySpan<byte> inner = WithoutHeaders(command.Span);
        using CommandBuffer? shorter = Encode(inner);
        if (shorter is null || _count == 0)
            return 0;
        byte[] headers = command.Span[..^inner.Length].ToArray();
        command.Clear();
        command.Write(headers);
        command.Write(shorter.Span);
        return _count;
    }

    private static ReadOnlySpan<byte> WithoutHeaders(ReadOnlySpan<byte> command)
    {
        var from = new FieldReader(command);
        int innerBytes = (CommandKind)from.Byte() switch
        {
            CommandKind.Forwarded => ForwardedCommand.Read(ref from).Command.Length,
            CommandKind.ClientWrite => ClientWrite.Read(ref from).Command.Length,
            CommandKind.Fenced => FencedWrite.Read(ref from).Command.Length,
            _ => 0,
        };
        return innerBytes == 0 ? command : WithoutHeaders(command[^innerBytes..]);
    }

    private CommandBuffer? Encode(ReadOnlySpan<byte> command)
    {
        var from = new FieldReader(command);
        switch ((CommandKind)from.Byte())
        {
            case CommandKind.CatalogRegister:
                return Cut(RegisterRequest.Read(ref from)).Encode();
            case CommandKind.CatalogRegisterLeased:
                RegisterLeased leased = RegisterLeased.Read(ref from);
                return (leased with { Request = Cut(leased.Request) }).Encode();
            case CommandKind.Txn:
                RunTxn txn = RunTxn.Read(ref from);
                return new RunTxn([.. txn.Ops.Select(Cut)]) { Encoded = txn.Encoded }.Encode();
            default:
                return null;
        }
    }

    private RegisterRequest Cut(RegisterRequest request) =>
        request with { Checks = [.. request.Checks.Select(check => Cut(request.Node.Name, check))] };

    private TxnOp Cut(TxnOp op) => op is { IsCatalogSet: true, Check: { } check } ? op with { Check = Cut(check.Node, check) } : op;

    private CheckRecord Cut(string node, CheckRecord check)
    {
        if (catalog.Find<CheckRecord>(catalog.CheckTable.ByNode, CatalogKey.Of(node, check.CheckId), keep: false) is not { } stored)
            return check;
        bool isRepeated = check.Status == stored.Status && check.Output == stored.Output;
        return check with
        {
            Output = isRepeated ? check.Output : Cut(check.Output),
            Notes = check.Notes.Length <= Math.Max(stored.Notes.Length, Growth.SmallBytes) ? check.Notes : Cut(check.Notes),
        };
    }

    private string Cut(string text)
    {
        if (text.Length <= keptChars + Mark.Length)
            return text;
        _count++;
        int end = keptChars > 0 && char.IsLowSurrogate(text[keptChars]) ? keptChars - 1 : keptChars;
        return string.Concat(text.AsSpan(0, end), Mark);
    }
}
