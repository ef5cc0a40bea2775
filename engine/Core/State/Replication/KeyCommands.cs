using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Replication;

/// <summary>Sets the prefixes that are copied. A rule that stays keeps its position. The keys of a removed rule stay, and become writable.</summary>
/// <param name="Rules">All rules.</param>
public sealed record SetKeyRules(IReadOnlyList<KeyRule> Rules) : ICommand<SetKeyRules>
{
    public static CommandKind Kind => CommandKind.KeyRulesSet;

    public void Write(FieldWriter to) => to.List(Rules, static (to, rule) => rule.Write(to));

    public static SetKeyRules Read(ref FieldReader from) => new(from.List(3, KeyRule.Read) ?? []);

    public CommandResult Apply(long index, StateBatch state)
    {
        state.Root = state.Root with { KeyReplicas = [.. Rules.Select(rule => KeyReplica.Of(state.Root, rule) ?? new KeyReplica(rule, KeyPosition.Start))] };
        return new CommandResult(index, CommandOutcome.Applied);
    }
}

/// <summary>Writes a piece and its position together, so that the next leader continues exactly there.</summary>
/// <param name="Rule">The rule.</param>
/// <param name="Before">The position that the piece follows. At any other one, nothing is written.</param>
/// <param name="Piece">The piece.</param>
public sealed record CopyKeys(KeyRule Rule, KeyPosition Before, KeyPiece Piece) : ICommand<CopyKeys>
{
    public static CommandKind Kind => CommandKind.KeysCopy;

    public void Write(FieldWriter to)
    {
        Rule.Write(to);
        Before.Write(to);
        Piece.Write(to);
    }

    public static CopyKeys Read(ref FieldReader from) => new(KeyRule.Read(ref from), KeyPosition.Read(ref from), KeyPiece.Read(ref from));

    public CommandResult Apply(long index, StateBatch state)
    {
        if (KeyReplica.Of(state.Root, Rule) is not { } replica || !replica.Position.IsSame(Before))
            return new CommandResult(index, CommandOutcome.NotApplied);
        foreach (KeyRange range in Piece.Ranges)
            state.Kv.Copy(index, replica.Destination, range);
        state.Root = state.Root with { KeyReplicas = Array.ConvertAll(state.Root.KeyReplicas, each => each == replica ? new KeyReplica(Rule, Piece.Position) : each) };
        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>The local keys that the source no longer has, without their prefix.</summary>
    internal IEnumerable<byte[]> DeletedKeys(StateRoot root)
    {
        byte[] prefix = Encoding.UTF8.GetBytes(Rule.Destination);
        foreach (KeyRange range in Piece.Ranges)
        {
            byte[] first = range.Value is null ? [.. prefix, .. range.From] : [.. prefix, .. range.From, 0];
            foreach ((ReadOnlyMemory<byte> key, _) in root.Kv.ScanFrom(prefix, first))
            {
                if (!KeyRange.IsBefore(key.Span[prefix.Length..], range.Until))
                    break;
                yield return key[prefix.Length..].ToArray();
            }
        }
    }
}
