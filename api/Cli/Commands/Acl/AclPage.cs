using System.Text;
using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>Objects as text for people: labels padded to one width, sections below them (acl 11).</summary>
/// <param name="withMeta">Whether hash and indexes are printed.</param>
internal sealed class AclPage(bool withMeta)
{
    private readonly StringBuilder _text = new();

    /// <summary>Whether hash and indexes are printed.</summary>
    public bool WithMeta => withMeta;

    /// <summary>Where the values of fields begin.</summary>
    public int LabelWidth { get; set; } = 14;

    /// <summary>True until something is written.</summary>
    public bool IsEmpty => _text.Length == 0;

    private string Indent { get; set; } = "";

    /// <summary>A label with its value.</summary>
    public void Field(string label, string value) => Line($"{label}:".PadRight(LabelWidth) + value);

    /// <summary>The same, unless the value is empty.</summary>
    public void FieldIfSet(string label, string value)
    {
        if (value.Length > 0)
            Field(label, value);
    }

    /// <summary>Indexes, and the hash of objects that have one; nothing if they were not asked for.</summary>
    public void Meta(JsonElement item)
    {
        if (!withMeta)
            return;
        if (item.Field("Hash") is { ValueKind: JsonValueKind.String } hash && hash.TryGetBytesFromBase64(out byte[]? bytes))
            Field("Hash", Convert.ToHexStringLower(bytes));
        Field("Create Index", item.Text("CreateIndex"));
        Field("Modify Index", item.Text("ModifyIndex"));
    }

    /// <summary>A line of its own, cleaned of line breaks.</summary>
    public void Line(string line = "") => _text.Append(line.Length == 0 ? "" : Indent).Append(CliOutput.Plain(line)).Append('\n');

    /// <summary>Text of several lines, each of them indented, also an empty one.</summary>
    public void Lines(string text) => _text.Append(Indent).Append(text.Replace("\n", "\n" + Indent, StringComparison.Ordinal)).Append('\n');

    /// <summary>Text as it is.</summary>
    public void Raw(string text) => _text.Append(text);

    /// <summary>A title with what belongs to it, one step deeper.</summary>
    public void Section(string title, Action content, string step = "   ")
    {
        Line(title);
        string before = Indent;
        Indent += step;
        content();
        Indent = before;
    }

    /// <summary>The same for a list; nothing if it is empty.</summary>
    public void Section<T>(string title, IReadOnlyCollection<T> items, Action<T> print, string step = "   ")
    {
        if (items.Count == 0)
            return;
        Section(title, () =>
        {
            foreach (T item in items)
                print(item);
        }, step);
    }

    /// <inheritdoc/>
    public override string ToString() => _text.ToString();
}
