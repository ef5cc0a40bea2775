using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Client;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Migration;

namespace Praetor.Tests.Migration;

/// <summary>The way back to a Consul that checks the names in a transaction.</summary>
public sealed class KeyWritesTests
{
    [Fact]
    public async Task A_key_whose_name_is_refused_is_reported_and_fails_no_other()
    {
        static async ValueTask AnswerAsync(ApiRequest request)
        {
            using var body = new StreamReader(request.BodyReader.AsStream(leaveOpen: true));
            await request.RespondStatusAsync((await body.ReadToEndAsync()).Contains("/odd", StringComparison.Ordinal) ? 400 : 200);
        }

        var services = new ApiServices(null, new HttpOptions(), TimeProvider.System, NullLoggerFactory.Instance) { PassAll = AnswerAsync };
        await using var consul = new HttpServer(services, new RouteTable());
        consul.Start([new IPEndPoint(IPAddress.Loopback, 0)]);
        Assert.Null(ConsulClient.Create(new ClientSettings { Address = $"{consul.EndPoints[0]}" }, out ConsulClient made));
        using ConsulClient client = made;
        static Difference Deleted(string key) => new(new StateObject(ObjectKind.Key, key, 1, static _ => { }), null, []);

        List<RefusedWrite> refused =
            await new KeyWrites(client).WriteAsync([Deleted("a"), Deleted("/odd"), Deleted("b")], TestContext.Current.CancellationToken);

        Assert.Matches("/odd.*Rename it", Assert.Single(refused).ToString());
    }
}
