using System.IO.Pipelines;
using System.Net;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Support;

/// <summary>A request without a connection, whose answer is collected.</summary>
internal sealed class TestExchange(string method, string target, Stream output) : IExchange
{
    private PipeWriter? _writer;

    public string Method => method;

    public ReadOnlyMemory<char> Target => target.AsMemory();

    public string? Host => null;

    public HeaderList Headers { get; init; } = new();

    public long? ContentLength { get; init; }

    public PipeReader Body { get; init; } = new WholeBody(default);

    public IPEndPoint? Client { get; init; }

    public CancellationToken ClientGone => TestContext.Current.CancellationToken;

    public bool HasStarted { get; private set; }

    public bool IsAborted { get; private set; }

    /// <summary>Returns headers from lines such as <c>Name: value</c>.</summary>
    public static HeaderList HeadersOf(params string[] lines)
    {
        var headers = new HeaderList();
        foreach (string[] parts in lines.Select(static line => line.Split(": ", 2)))
            headers.Add(parts[0], parts[1]);
        return headers;
    }

    public PipeWriter Start(AnswerHead head)
    {
        HasStarted = true;
        return _writer = PipeWriter.Create(output);
    }

    /// <summary>Sends the rest of the answer, as a connection does after the handler.</summary>
    public Task FlushAsync() => _writer?.FlushAsync().AsTask() ?? Task.CompletedTask;

    public void Abort() => IsAborted = true;
}
