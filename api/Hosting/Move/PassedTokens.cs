using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using Praetor.Api.Http;
using Praetor.Api.Http.Agent;
using Praetor.Api.Move;
using Praetor.Core.Background;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Hosting.Move;

/// <summary>Keeps the tokens that were set at Consul through the front, for Praetor's agent and a restarted Consul. Thread-safe.</summary>
internal sealed class PassedTokens(ConsulApi consul, ChildHttp http)
{
    private const string TokenPath = "/v1/agent/token/";
    private const int MaxTokenBodyBytes = 4096;

    private readonly ConcurrentDictionary<string, DatacenterRequest> _tokens = new();
    private volatile AgentTokens? _agent;

    /// <summary>Sets the tokens at an agent, now and from now on; null for none.</summary>
    public void GiveTo(AgentTokens? agent)
    {
        _agent = agent;
        foreach ((string name, DatacenterRequest set) in _tokens)
            agent?.Set(name, TokenEndpoint.ReadSecret(set.Body.Span));
    }

    /// <summary>Returns how to forget the present tokens, as Consul does in a reload. Those that are set meanwhile stay.</summary>
    public Action Forgetting()
    {
        KeyValuePair<string, DatacenterRequest>[] present = _tokens.ToArray();
        return () => Array.ForEach(present, each => _tokens.TryRemove(each));
    }

    /// <summary>Gives a restarted Consul the tokens that it had got through the front. It takes them once it has a leader.</summary>
    public async Task SetAgainAsync(string token, TimeProvider time, CancellationToken cancellation)
    {
        foreach (string name in _tokens.Keys)
        {
            for (int tries = 0; tries < 60 && _tokens.TryGetValue(name, out var set); tries++)
            {
                try
                {
                    if ((await consul.AskAsync(set with { Token = token }, cancellation).ConfigureAwait(false)).Status == 200)
                        break;
                }
                catch (IOException)
                {
                    // A Consul with a large state listens late.
                }

                await time.Delay(TimeSpan.FromSeconds(1), cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Passes a request to Consul, and keeps a token that Consul has accepted for itself.</summary>
    public ValueTask<bool> TryPassAsync(ApiRequest request, CancellationToken interrupted) =>
        request.Method == "PUT" && request.EncodedPath.StartsWith(TokenPath, StringComparison.Ordinal)
            ? TryPassTokenAsync(request, interrupted)
            : http.TryPassAsync(request, interrupted);

    private async ValueTask<bool> TryPassTokenAsync(ApiRequest request, CancellationToken interrupted)
    {
        PipeReader reader = request.BodyReader;
        ReadResult read;
        while ((read = await reader.ReadAsync(CancellationToken.None).ConfigureAwait(false))
            is { IsCompleted: false, Buffer.Length: <= MaxTokenBodyBytes })
            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        byte[] body = read.IsCompleted ? read.Buffer.ToArray() : [];
        reader.AdvanceTo(read.Buffer.Start);
        if (!await http.TryPassAsync(request, interrupted).ConfigureAwait(false))
            return false;
        if (request.Answer.Status == 200 && body.Length > 0 && TokenEndpoint.NameOf(request.Path[TokenPath.Length..]) is { } name)
        {
            // The agent may write it to disk.
            await Task.Yield();
            _tokens[name] = new DatacenterRequest("PUT", request.Path) { Body = body };
            _agent?.Set(name, TokenEndpoint.ReadSecret(body));
        }

        return true;
    }
}
