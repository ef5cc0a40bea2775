using Microsoft.CodeAnalysis;

namespace Praetor.Generators;

/// <summary>What a mapping reads or writes.</summary>
internal enum Form
{
    StoredWrite,
    StoredRead,
    Answer,
    Body,
    FileWrite,
    FileRead,
    Import,
    Config,
    Selectors,
}

/// <summary>A method to be written, which takes one record to or from one form.</summary>
internal sealed class Mapping(Form form, Record record, string owner, string method)
{
    public Form Form => form;

    public Record Record => record;

    /// <summary>The full name of the class.</summary>
    public string Owner => owner;

    public string Method => method;

    public Location? Location { get; set; }

    public string Signature { get; set; } = "";

    /// <summary>The name of the parameter that is the reader or writer.</summary>
    public string Stream { get; set; } = "stream";

    /// <summary>Its type, with <c>ref</c> if it is passed so.</summary>
    public string StreamType { get; set; } = "";

    /// <summary>The name of the parameter that is the record, or <c>this</c>.</summary>
    public string Value { get; set; } = "value";

    /// <summary>The name of the parameter that is the record which a body changes; null if the body makes a new one.</summary>
    public string? Given { get; set; }

    /// <summary>True if it returns or takes the bytes of a whole message, and has no writer or reader as a parameter.</summary>
    public bool IsMessage { get; set; }

    public bool TakesNull { get; set; }

    /// <summary>The names of all other parameters.</summary>
    public string[] Extras { get; set; } = [];

    /// <summary>True if mappings of other classes may call it.</summary>
    public bool IsShared { get; set; }

    public string GoType { get; set; } = record.GoType;

    /// <summary>The call that takes a member of a body which is no field.</summary>
    public string? OtherHook { get; set; }

    public List<Member> Members { get; set; } = [];

    /// <summary>The members, with those of a group in its place.</summary>
    public IEnumerable<Member> Leaves => Members.SelectMany(static member => member.Group ?? [member]);

    public bool IsWriter => form is Form.StoredWrite or Form.Answer or Form.FileWrite;

    /// <summary>The expression that a writer writes for a member.</summary>
    public string ValueOf(Member member) => member.Argument ?? $"{Value}.{member.Field!.Property}";

    /// <summary>The statement that ends a reader, which has a variable for each member.</summary>
    public string Return() => Given is null
        ? $"return {record.Create(field => Leaves.FirstOrDefault(each => each.Field == field)?.Variable)};"
        : $"return {Given} with {{ {string.Join(", ", Leaves.Select(static each => $"{each.Field!.Property} = {each.Variable}"))} }};";
}

/// <summary>A field as one mapping has it, a group of fields, or a member that only a hook knows.</summary>
internal sealed class Member(string name, Field? declared)
{
    public string Name => name;

    public Field? Field => declared;

    public List<Member>? Group { get; set; }

    /// <summary>True if it is written also when it is empty.</summary>
    public bool IsShown { get; set; }

    /// <summary>The spellings that the mapping reads in place of the usual ones.</summary>
    public string[]? Names { get; set; }

    /// <summary>The call of a method that maps it by hand.</summary>
    public string? Hook { get; set; }

    /// <summary>The parameter that gives its value.</summary>
    public string? Argument { get; set; }

    public string Variable => $"read{declared!.Property}";
}
