namespace Praetor.Core.Hcl;

/// <summary>Kinds of tokens.</summary>
internal enum HclTokenKind
{
    Illegal,
    Eof,
    Comment,
    Ident,
    Number,
    Float,
    Bool,
    String,
    Heredoc,
    LeftBracket,
    LeftBrace,
    Comma,
    Period,
    RightBracket,
    RightBrace,
    Assign,
    Add,
    Subtract,
}

/// <summary>A piece of text with its place.</summary>
internal readonly record struct HclToken(HclTokenKind Kind, HclPosition Position, string Text, int Start)
{
    /// <summary>The kind as errors name it.</summary>
    public string KindName => Kind switch
    {
        HclTokenKind.LeftBracket => "LBRACK",
        HclTokenKind.LeftBrace => "LBRACE",
        HclTokenKind.RightBracket => "RBRACK",
        HclTokenKind.RightBrace => "RBRACE",
        HclTokenKind.Subtract => "SUB",
        _ => Kind.ToString().ToUpperInvariant(),
    };

    public override string ToString() => $"{Position} {KindName} {Text}";
}
