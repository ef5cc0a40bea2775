using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Praetor.Core.Codec;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh;

namespace Praetor.Tests.Runtime.Mesh.Local;

/// <summary>A datacenter that signs certificates at once, on the clock of a test. A test can make it refuse, and change its root.</summary>
internal sealed class SigningDatacenter(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly List<(DateTimeOffset Time, string Token)> _signed = [];
    private volatile Root _root = new(1);

    /// <summary>Lifetime of the certificates.</summary>
    public TimeSpan Lifetime { get; init; } = TimeSpan.FromHours(72);

    /// <summary>What its clock is ahead of the test's.</summary>
    public TimeSpan Ahead { get; set; }

    /// <summary>Answers all requests with one certificate of the root, which takes less time.</summary>
    public bool SignsOnce { get; init; }

    /// <summary>Refuses a request before it is signed; null if it does not.</summary>
    public Func<DatacenterAnswer?> Refuse { get; set; } = static () => null;

    /// <summary>The answer to all questions for intentions.</summary>
    public DatacenterAnswer Intentions { get; set; } = new(200, 1, "{\"db\":null}"u8.ToArray());

    /// <summary>Key id of the active root.</summary>
    public string SigningKeyId => _root.KeyId;

    /// <summary>When certificates were signed, and with which tokens.</summary>
    public (DateTimeOffset Time, string Token)[] Signed
    {
        get
        {
            lock (_gate)
                return [.. _signed];
        }
    }

    /// <summary>Replaces the root.</summary>
    public void Rotate()
    {
        Root old = _root;
        _root = new Root(old.Index + 1);
        old.Replaced.SetResult();
    }

    /// <summary>A <see cref="DatacenterCall"/>.</summary>
    public async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
    {
        if (request.Method == "PUT")
            return Refuse() ?? Sign(request);
        if (request.Target.StartsWith("/v1/connect/intentions/match?by=destination&name=db", StringComparison.Ordinal))
        {
            if (request.Target.Contains("index=", StringComparison.Ordinal))
                await Task.Delay(Timeout.Infinite, cancellation);
            return Intentions;
        }

        Root seen = _root;
        if (request.Target.Contains($"index={seen.Index}&", StringComparison.Ordinal))
            await seen.Replaced.Task.WaitAsync(cancellation);
        Root root = _root;
        return Answer(root.Index, new { TrustDomain = "td.consul", Roots = new[] { new { SigningKeyID = root.KeyId, Active = true } } });
    }

    private DatacenterAnswer Sign(DatacenterRequest request)
    {
        Root root = _root;
        DateTimeOffset now = time.GetUtcNow() + Ahead;
        int number;
        lock (_gate)
        {
            _signed.Add((now, request.Token));
            number = _signed.Count;
        }

        string certificate = SignsOnce ? root.Certificate ??= Sign(root, request, now) : Sign(root, request, now);
        return Answer(root.Index, new
        {
            SerialNumber = number.ToString("x2", CultureInfo.InvariantCulture),
            CertPEM = certificate,
            Service = "web",
            ServiceURI = "spiffe://td.consul/ns/default/dc/dc1/svc/web",
            ValidAfter = GoTime.Format(now),
            ValidBefore = GoTime.Format(now + Lifetime),
            CreateIndex = root.Index,
            ModifyIndex = root.Index,
        });
    }

    private string Sign(Root root, DatacenterRequest request, DateTimeOffset now)
    {
        CertificateRequest asked = CertificateRequest.LoadSigningRequestPem(Encoding.ASCII.GetString(request.Body.Span), HashAlgorithmName.SHA256, CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions);
        asked.CertificateExtensions.Add(CertificateForm.AuthorityKey(Convert.FromHexString(root.KeyId.Replace(":", "", StringComparison.Ordinal))));
        using X509Certificate2 certificate = asked.Create(new X500DistinguishedName("CN=root"), X509SignatureGenerator.CreateForECDsa(root.Key), now, now + Lifetime, [1]);
        return certificate.ExportCertificatePem() + "\n";
    }

    private static DatacenterAnswer Answer<T>(long index, T body) => new(200, index, JsonSerializer.SerializeToUtf8Bytes(body));

    private sealed class Root(int index)
    {
        public int Index => index;

        /// <summary>Each root has its own signal, so that the change to it never wakes a query that has already seen it.</summary>
        public TaskCompletionSource Replaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ECDsa Key { get; } = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        public string KeyId { get; } = $"aa:0{index}";

        public string? Certificate { get; set; }
    }
}
