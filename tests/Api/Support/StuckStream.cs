using System.Text;

namespace Praetor.Tests.Support;

/// <summary>A destination of a log whose writes wait until it is released.</summary>
internal sealed class StuckStream : MemoryStream
{
    private readonly ManualResetEventSlim _released = new();
    private volatile string _text = "";
    private volatile bool _isEntered;

    public string Text => _text;

    /// <summary>True once a write has begun.</summary>
    public bool IsEntered => _isEntered;

    public void Release() => _released.Set();

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _isEntered = true;
        _released.Wait();
        _text += Encoding.UTF8.GetString(buffer);
    }
}
