using System.Text.Json;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.Explain;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Sampling;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>Watch requests and reports from a broker that does not support the newer fields.</summary>
public sealed class OlderWatchTests
{
    private const string Question = """{ "duration": "00:00:02", "partitions": [], "topic": null }""";

    internal const string Watch = """
        {
          "duration": "00:00:02", "clock": "2026-01-01T00:00:00Z", "isClockSteady": true, "busy": 0, "catchUpRate": 1, "syncs": { "count": 0, "seconds": 0 },
          "disk": { "broker": 1, "path": "data", "totalBytes": null, "freeBytes": null, "reserveBytes": 0, "logBytes": 0, "isFull": false, "largest": [] },
          "links": [{ "broker": 2, "isUp": false, "roundTrip": null, "failure": "its certificate is refused: it has expired" }],
          "certificates": [], "pauses": [], "replicas": [],
          "produces": {
            "batches": {
              "count": 0, "bytes": 0,
              "sum": { "queue": "00:00:00", "disk": "00:00:00", "followers": "00:00:00" },
              "slowest": { "queue": "00:00:00", "disk": "00:00:00", "followers": "00:00:00" }
            },
            "handling": { "count": 0, "seconds": 0 }, "answering": { "count": 0, "seconds": 0 }, "refusals": [], "stuck": []
          }
        }
        """;

    [Fact]
    public void A_rejected_certificate_is_evidence_as_text_and_the_cause_only_by_its_field()
    {
        var older = JsonSerializer.Deserialize(Watch, PeerJson.Default.BrokerObservation)!;
        var newer = older with { Links = [older.Links[0] with { IsCertificateRefused = true }] };

        Assert.Null(older.MemberChanges);
        Assert.Equal(
            ("brokerDown", "Broker 1 cannot reach it: its certificate is refused: it has expired."),
            Judge(older)
        );
        Assert.Equal("certificate", Judge(newer).Code);
    }

    private static (string Code, string Evidence) Judge(BrokerObservation watch)
    {
        var snapshot = new DiagnosticSnapshot(
            MetadataImage.Empty,
            JsonSerializer.Deserialize(Question, PeerJson.Default.ObservationRequest)!,
            new() { [1] = watch }
        )
        {
            Self = 1,
        };
        var cause = Assert.Single(BrokerCauses.Of(snapshot, [1, 2]));
        return (cause.Code, cause.Evidence[0]);
    }
}
