using Praetor.Api.Jwt;
using Praetor.Api.Proxy.Security;
using Praetor.Core.Mesh.Entries;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.AuthMethods;
using Praetor.Tests.Support;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Proxy;

/// <summary>Requests with a token while a provider of keys hangs. The clock stands still, so a request that waited would not end.</summary>
public sealed class TokenKeysTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public async Task A_request_with_a_cached_key_does_not_wait_for_its_provider()
    {
        var hanging = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int asked = 0;
        await using var server = new CannedServer(_ =>
        {
            if (Interlocked.Increment(ref asked) == 1)
                return CannedServer.Answer("200 OK", TestTokens.KeySet("1"));
            hanging.TrySetResult();
            return null;
        });
        TokenVerifier verifier = VerifierOf("idp", server);
        Assert.Single(await VerifyAsync(Token("first"), verifier));
        _time.Advance(KeyCache.Pause);
        Task<IReadOnlyList<VerifiedToken>> unknown = VerifyAsync(Token("unknown", static _ => new byte[256]), verifier);
        await hanging.Task;

        Assert.Single(await VerifyAsync(Token("first"), verifier));
        Assert.Single(await VerifyAsync(Token("second"), verifier));

        Assert.False(unknown.IsCompleted);
    }

    [Fact]
    public async Task A_request_does_not_wait_for_the_provider_of_another_issuer()
    {
        await using var hanging = new CannedServer(static _ => null);
        await using var working = new CannedServer(CannedServer.Answer("200 OK", TestTokens.KeySet("1")));

        IReadOnlyList<VerifiedToken> found = await VerifyAsync(Token("me"), VerifierOf("other", hanging), VerifierOf("idp", working));

        Assert.Equal("idp", Assert.Single(found).Provider);
        Assert.Empty(hanging.Requests);
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(10_000, false)]
    public async Task Verified_tokens_are_forgotten_when_they_take_too_much_memory(int length, bool isKept)
    {
        await using var server = new CannedServer(CannedServer.Answer("200 OK", TestTokens.KeySet("1")));
        TokenVerifier verifier = VerifierOf("idp", server);
        string token = Token(new string('a', length));
        VerifiedToken first = Assert.Single(await VerifyAsync(token, verifier));

        Assert.Single(await VerifyAsync(Token(new string('b', length)), verifier));

        Assert.Equal(isKept, ReferenceEquals(first, Assert.Single(await VerifyAsync(token, verifier))));
    }

    private static string Token(string subject, Func<byte[], byte[]>? sign = null) =>
        TestTokens.Sign($$"""{"iss":"idp","sub":"{{subject}}"}""", sign: sign);

    private static Task<IReadOnlyList<VerifiedToken>> VerifyAsync(string token, params TokenVerifier[] verifiers) =>
        TokenVerifier.VerifyAsync(verifiers, new RequestHead { Target = $"/?access_token={token}" }, TestContext.Current.CancellationToken);

    private TokenVerifier VerifierOf(string issuer, CannedServer keys) => new(
        new JwtProvider { Name = issuer, Issuer = issuer, JsonWebKeySet = new() { Remote = new() { Uri = keys.Url } } },
        _time, new RecordedLog())
    { MaxBytes = 100_000 };
}
