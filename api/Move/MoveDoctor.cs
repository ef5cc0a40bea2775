using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Http;
using Praetor.Api.Http.Doctor;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Doctor;

namespace Praetor.Api.Move;

/// <summary>The status of the move (move 2) as findings. In front of Consul they are all that the doctor has.</summary>
internal static class MoveDoctor
{
    private const int MaxObstacles = 20;

    /// <summary>The obstacles, the last abort, and an unfinished move with its next step. All are warnings. Pure.</summary>
    public static List<Finding> FindingsOf(ReadOnlyMemory<byte> statusJson)
    {
        using JsonDocument json = JsonDocument.Parse(statusJson);
        JsonElement status = json.RootElement;
        string phase = status.Text("Phase");
        List<Finding> found = ObstaclesOf(status);
        if (status.Text("Abort") is { Length: > 0 } abort)
        {
            found.Add(Warning($"Attempt {status.Text("Attempt")} to switch was aborted: {abort}",
                "Remove the cause, and run `praetor move switch` again."));
        }

        if (phase is not ("none" or "finished"))
            found.Add(Warning($"The move from Consul is not finished: its phase is {phase}.", status.Text("Next")));
        return found;
    }

    /// <summary>Answers <c>/v1/operator/doctor</c> at a front. The caller has checked the token.</summary>
    public static ValueTask AnswerAsync(ApiRequest request, ReadOnlyMemory<byte> statusJson)
    {
        if (!request.TryParseQuery() || CommonParameters.OtherDatacenterOf(request).Length > 0)
            return request.RespondErrorAsync(400, "In front of Consul, the doctor knows only the datacenter of the asked agent");
        List<Finding> found = FindingsOf(statusJson);
        // Without it, an empty list would pass for a healthy cluster.
        found.Add(Warning("This agent runs in front of Consul, so only the move was examined.",
            "Follow `praetor move status`, or its page at /v1/operator/move/ui/. After the switch, all topics are examined."));
        return DoctorEndpoint.RespondAsync(request, found);
    }

    private static Finding Warning(string text, string remedy) => new(IsCritical: false, Topics.Move, text, remedy);

    /// <summary>Those that say the same about several hosts become one.</summary>
    private static List<Finding> ObstaclesOf(JsonElement status)
    {
        HashSet<string> hosts = [];
        foreach (JsonElement host in status.Field("Hosts").Elements())
            hosts.Add(host.Text("Node"));
        List<Finding> found = [];
        int more = 0;
        foreach (JsonElement obstacle in status.Field("Obstacles").Elements())
        {
            (string subject, string remedy) = (obstacle.Text("Subject"), obstacle.Text("Remedy"));
            bool isHost = hosts.Contains(subject);
            string text = (isHost || subject.Length == 0 ? "" : $"{subject}: ") + obstacle.Text("Text");
            Finding? same = found.Find(each => each.Text == text && each.Remedy == remedy);
            if (same is null && found.Count < MaxObstacles)
                found.Add(same = Warning(text, remedy));
            if (same is null || same.Nodes.Count == Thresholds.NamedNodes)
                more++;
            else if (isHost)
                same.Nodes.Add(subject);
        }

        if (more > 0)
            found.Add(Warning($"Obstacles that are not shown: {more}.", "`praetor move status -all` lists them."));
        return found;
    }
}
