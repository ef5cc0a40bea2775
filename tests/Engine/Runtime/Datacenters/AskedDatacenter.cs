using System.Text;
using System.Threading.Channels;
using Praetor.Runtime.Datacenters;

namespace Praetor.Tests.Runtime.Datacenters;

/// <summary>A datacenter whose answers are given by the test, one request after the other.</summary>
internal sealed class AskedDatacenter
{
    private readonly Channel<AskedRequest> _requests = Channel.CreateUnbounded<AskedRequest>();

    /// <summary>A <see cref="DatacenterCall"/>.</summary>
    public async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
    {
        var asked = new AskedRequest(request);
        await _requests.Writer.WriteAsync(asked, cancellation);
        return await asked.Answer.WaitAsync(cancellation);
    }

    /// <summary>The next request. Waits for it.</summary>
    public async Task<AskedRequest> NextAsync() => await _requests.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask().WaitAsync(TimeSpan.FromSeconds(30));
}

/// <summary>A request that waits for its answer.</summary>
internal sealed class AskedRequest(DatacenterRequest request)
{
    private readonly TaskCompletionSource<DatacenterAnswer> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<DatacenterAnswer> Answer => _answer.Task;

    public string Target => request.Target;

    public string Token => request.Token;

    public TimeSpan Wait => request.Wait;

    public void Reply(int status, long index, string body) =>
        _answer.SetResult(new DatacenterAnswer(status, index, Encoding.UTF8.GetBytes(body)));

    public void Fail(string error) => _answer.SetException(new IOException(error));
}
