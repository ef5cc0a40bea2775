namespace Praetor.Transport.Http1;

/// <summary>The head of a request.</summary>
public sealed class RequestHead : MessageHead
{
    /// <summary>4 KB. The buffer of a longer target is not kept for the next request.</summary>
    private const int MaxKeptChars = 2048;

    private char[] _chars = [];
    private int _length;
    private string? _target = "";

    public string Method { get; set; } = "";

    /// <summary>The target as a string, which is made on first use.</summary>
    public string Target
    {
        get => _target ??= new string(_chars, 0, _length);
        set => _target = value;
    }

    /// <summary>The target without an allocation. Valid until this head is parsed into again.</summary>
    public ReadOnlyMemory<char> TargetChars => _target is null ? _chars.AsMemory(0, _length) : _target.AsMemory();

    public bool IsHttp10 { get; internal set; }

    public bool IsHttp2 { get; init; }

    /// <summary>True if the client may wait for status 100 before it sends the body.</summary>
    public bool ExpectsContinue => HasContinue && !IsHttp10;

    /// <summary>Returns the place for a new target, which the caller fills.</summary>
    internal Span<char> NewTarget(int length)
    {
        // The spare characters are for the next target: an index that has gained a digit, or a similar key.
        if (length > _chars.Length || _chars.Length > MaxKeptChars)
            _chars = new char[(length + 15) & ~15];
        (_length, _target) = (length, null);
        return _chars.AsSpan(0, length);
    }
}
