using System.Text;
using System.Text.RegularExpressions;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Tests.Mesh.Entries;

/// <summary>Config entries as clients see them: documents in, documents or refusals out.</summary>
internal static partial class EntryTexts
{
    /// <summary>Reads an entry that must be accepted, and returns the members of its answer up to Meta.</summary>
    public static string Stored(string document, DocumentSource source = DocumentSource.Client)
    {
        ConfigEntry entry = Read(document, source);
        Assert.Null(EntryKinds.Refusal(entry));
        return Encoding.UTF8.GetString(entry.Kind.Encode(entry));
    }

    /// <summary>Reads an entry without validating it.</summary>
    public static ConfigEntry Read(string document, DocumentSource source = DocumentSource.Client)
    {
        ConfigEntry? entry = Parse(document, source, out string refusal);
        Assert.True(entry is not null, refusal);
        return entry;
    }

    /// <summary>Why a document cannot be read.</summary>
    public static string DecodingRefusal(string document, DocumentSource source = DocumentSource.Client)
    {
        Assert.Null(Parse(document, source, out string refusal));
        return refusal;
    }

    /// <summary>Why an entry is not valid. <paramref name="members"/> are those after its kind, with apostrophes for quotes.</summary>
    public static string? Refusal(string kind, string members) => EntryKinds.Refusal(Read(Document(kind, members)));

    /// <summary>The document of a kind. Apostrophes become quotes.</summary>
    public static string Document(string kind, string members) => $"{{'Kind':'{kind}'{(members.Length > 0 ? "," : "")}{members}}}".Replace('\'', '"');

    /// <summary>The same document with the names that people write in files: connect_timeout for ConnectTimeout.</summary>
    public static string Underscored(string document) => Key().Replace(document, static key => WordStart().Replace(key.Value, "_").ToLowerInvariant());

    private static ConfigEntry? Parse(string document, DocumentSource source, out string refusal)
    {
        var json = new GoJsonReader(Encoding.UTF8.GetBytes(document));
        return EntryKinds.Read(json.ReadAny(), source, out refusal);
    }

    [GeneratedRegex("\"[A-Z]\\w+\":")]
    private static partial Regex Key();

    /// <summary>Before a capital after a small letter, before the last capital of several if a small letter follows, and before a number.</summary>
    [GeneratedRegex("(?<=[a-z])(?=[A-Z0-9])|(?<=[A-Z])(?=[A-Z][a-z])")]
    private static partial Regex WordStart();
}
