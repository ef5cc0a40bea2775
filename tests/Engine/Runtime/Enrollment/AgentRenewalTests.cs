using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Enrollment;
using Praetor.Runtime.Mesh.Local;
using Praetor.Tests.Runtime.Datacenters;
using Praetor.Tests.Runtime.Mesh.Local;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Enrollment;

/// <summary>How a client agent keeps its certificate valid (datacenters 7).</summary>
public sealed class AgentRenewalTests
{
    private readonly ManualTime _time = new();
    private readonly TaskCompletionSource<DateTimeOffset> _refused = new();
    private string _formerRoot = "";

    [Fact]
    public async Task An_agent_that_is_refused_after_its_root_was_dropped_enrolls_at_once()
    {
        var agent = new EnrolledAgent(_time.GetUtcNow());
        using var stop = new CancellationTokenSource();
        Task running = new AgentRenewal(agent, AskAsync, _time, 1, NullLogger.Instance).RunAsync(stop.Token);

        // The clock stands still from the refusal on.
        while (!_refused.Task.IsCompleted && !running.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Delay(5, TestContext.Current.CancellationToken);
        }

        await agent.Enrolled.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task An_agent_that_is_refused_although_its_root_was_kept_waits_ten_minutes()
    {
        _formerRoot = """,{"Active":false}""";
        var agent = new EnrolledAgent(_time.GetUtcNow());
        using var stop = new CancellationTokenSource();
        Task running = new AgentRenewal(agent, AskAsync, _time, 1, NullLogger.Instance).RunAsync(stop.Token);

        while (!agent.Enrolled.Task.IsCompleted && !running.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(10));
            await Task.Delay(5, TestContext.Current.CancellationToken);
        }

        Assert.True(_time.GetUtcNow() - await _refused.Task >= TimeSpan.FromMinutes(10));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task An_agent_that_knows_no_server_yet_soon_asks_for_the_roots_again()
    {
        var datacenter = new AskedDatacenter();
        using var stop = new CancellationTokenSource();
        var renewal = new AgentRenewal(new EnrolledAgent(_time.GetUtcNow()), datacenter.AskAsync, _time, 1, NullLogger.Instance);
        Task running = renewal.RunAsync(stop.Token);

        (await datacenter.NextAsync()).Fail("No known Consul servers");
        while (!_time.TimesLeft.Any(static left => left <= TimeSpan.FromSeconds(1)))
            await Task.Delay(5, TestContext.Current.CancellationToken);
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(TrustedRoots.Path, (await datacenter.NextAsync()).Target);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task An_agent_whose_certificate_from_the_future_is_refused_enrolls_at_once()
    {
        _formerRoot = """,{"Active":false}""";
        var agent = new EnrolledAgent(_time.GetUtcNow().AddDays(1));
        using var stop = new CancellationTokenSource();
        Task running = new AgentRenewal(agent, AskAsync, _time, 1, NullLogger.Instance).RunAsync(stop.Token);

        _time.Advance(TimeSpan.FromSeconds(1));

        await agent.Enrolled.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task An_agent_keeps_its_certificate_while_the_signer_is_ahead()
    {
        var datacenter = new SigningDatacenter(_time) { Ahead = TimeSpan.FromDays(1) };
        var log = new RecordedLog();
        using var stop = new CancellationTokenSource();
        var agent = new EnrolledAgent(_time.GetUtcNow().AddHours(-70));
        Task running = new AgentRenewal(agent, datacenter.AskAsync, _time, 1, log).RunAsync(stop.Token);

        _time.Advance(RenewalTimes.Window);

        await log.UntilAsync("one of the clocks is wrong");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    private async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
    {
        if (request is WantedCertificate)
        {
            _refused.TrySetResult(_time.GetUtcNow());
            throw new IOException(CertificateFault.CallerRefused);
        }

        if (request.Wait > TimeSpan.Zero)
            await Task.Delay(Timeout.Infinite, cancellation);
        string roots = $$"""{"TrustDomain":"a.consul","Roots":[{"Active":true,"SigningKeyID":"new"}{{_formerRoot}}]}""";
        return new(200, 7, Encoding.UTF8.GetBytes(roots));
    }

    private sealed class EnrolledAgent(DateTimeOffset now) : IEnrolledAgent
    {
        public TaskCompletionSource Enrolled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public AgentNames Names { get; } = new("dc1", "c", [], []);

        public AgentCertificate Certificate { get; } = ValidForDays(now);

        public string Token => "";

        public void Use(AgentCertificate certificate) => Assert.Fail("Nothing was signed.");

        public Task<bool> TryEnrollAsync(CancellationToken cancellation) => Task.FromResult(Enrolled.TrySetResult());

        private static AgentCertificate ValidForDays(DateTimeOffset now)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest("CN=c", key, HashAlgorithmName.SHA256);
            using X509Certificate2 made = request.CreateSelfSigned(now, now.AddDays(3));
            return new(made.ExportCertificatePem(), key.ExportECPrivateKeyPem());
        }
    }
}
