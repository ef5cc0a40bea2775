namespace Praetor.Core.Codec;

/// <summary>How a field is spelled in documents (mesh 3.1), and in the forms of a <c>MappingAttribute</c>.</summary>
[Flags]
public enum FieldStyle
{
    /// <summary>Absent when empty; its name is also accepted with underscores; a duration is written as a number of nanoseconds.</summary>
    Plain = 0,

    /// <summary>Written also when empty. An empty list or map is then null, an object that was not given <c>{}</c> with its own such fields.</summary>
    Shown = 1,

    /// <summary>Clients of the HTTP API cannot write the name with underscores. Files can.</summary>
    OneWord = 2,

    /// <summary>A duration is written as text, such as <c>5s</c>.</summary>
    AsText = 4,

    /// <summary>Written as null when it was not given. In an answer, so is a shown list without items.</summary>
    ShownAsNull = 8,

    /// <summary>Written before the kind and the name of the entry.</summary>
    First = 16,

    /// <summary>Set by the servers: ignored in documents of clients.</summary>
    FromServers = 32,

    /// <summary>Set by the servers, and not part of the hash. A body may give any value for it.</summary>
    Status = FromServers | 64,

    /// <summary>Written after the fields without this style, also those of a derived class.</summary>
    Last = 128,

    /// <summary>No field: other code reads and writes the property.</summary>
    ByHand = 256,

    /// <summary>The stored form of its record does not have it.</summary>
    Unstored = 512,

    /// <summary>The text is a JSON object of any content, in compact form.</summary>
    Opaque = 1024,

    /// <summary>A Raft index. Files and filters have none, and a stored form with <c>withIndexes</c> only on demand.</summary>
    Index = 2048 | Shown,

    /// <summary>A message may end before it. It is then empty.</summary>
    Appended = 4096,
}
