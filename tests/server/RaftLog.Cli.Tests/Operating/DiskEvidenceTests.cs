using System.Text.Json;
using RaftLog.Admin.Health;
using RaftLog.Admin.Status;

namespace RaftLog.Cli.Tests.Operating;

public class DiskEvidenceTests
{
    [Fact]
    public void The_holders_and_inodes_of_a_disk_reach_the_command()
    {
        var sent = new DiskEvidence("data", TotalBytes: 100, FreeBytes: 1)
        {
            TotalInodes = 10,
            FreeInodes = 2,
            Holders = [new("quarantine", Topic: null, "logs", Bytes: 90, Files: 3, "Delete them.", Command: null)],
        };

        var received = Parse(JsonSerializer.Serialize(sent, StatusJson.Default.DiskEvidence));

        Assert.Equal(sent.Holders, received.Holders);
        Assert.Equal((10, 2), (received.TotalInodes, received.FreeInodes));
    }

    [Fact]
    public void A_report_without_holders_has_an_empty_list() =>
        Assert.Empty(Parse("""{"path":"data","totalBytes":100,"freeBytes":1}""").Holders);

    private static DiskEvidence Parse(string json) =>
        Assert.IsType<DiskEvidence>(JsonSerializer.Deserialize(json, StatusJson.Default.DiskEvidence));
}
