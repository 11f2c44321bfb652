using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Models;

namespace RaftLog.Cli.Backups;

/// <summary><c>raftlog cluster verify</c></summary>
internal sealed class VerifyBackup : Verb
{
    private readonly Option<string?> _from = Values.Text("--from", "ID", "The backup. The default is this cluster's.");
    private readonly Option<bool> _quick = new("--quick")
    {
        Description = "Only check that every object exists and has the right size.",
    };

    public VerifyBackup()
        : base(
            "verify",
            $"Read a backup from the object store, and verify every checksum.\n{BackupApi.RaftLogOnly}",
            "raftlog cluster verify",
            "raftlog cluster verify --quick"
        )
    {
        Add(_from);
        Add(_quick);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var api = await BackupApi.OpenAsync(run);
        var path = $"backups/{api.Choose(run.Get(_from), static backup => backup.IsOwn)}";
        var backup = await AdminApiCall.GetAsync(run, path, ApiJson.Default.BackupDetail, BackupCalls.Timeout);
        var (partitions, bytes) = (new List<BackupPartition>(), 0L);
        foreach (var partition in backup.Partitions)
        {
            var found = partition.Problems.ToList();
            var next = partition.Bytes == 0 || run.Get(_quick) ? default(Int64Text?) : partition.StartOffset;
            while (next is not null)
            {
                var receipt = await api.PostAsync(
                    $"{path}/verify",
                    new VerifyRequest(partition.TopicId, partition.Partition, next),
                    ApiJson.Default.VerifyRequest,
                    ApiJson.Default.VerifyReceipt
                );
                found.AddRange(receipt.Problems);
                (bytes, next) = (bytes + receipt.Bytes, receipt.NextOffset);
            }

            partitions.Add(partition with { Problems = found });
        }

        List<string> problems = [.. backup.Problems, .. partitions.SelectMany(static each => each.Problems)];
        run.Output.Item(
            "BackupVerification",
            new Row
            {
                { "id", backup.Id },
                { "intact", problems.Count == 0 },
                { "metadataTime", BackupApi.TimeOf(backup.Time) },
                { "verifiedBytes", Cell.Bytes(bytes) },
                { "partitions", BackupApi.TableOf(partitions) },
            }
        );
        if (problems.Count > 0)
            throw new CliException(
                ExitCode.Failed,
                $"Backup {backup.Id} has {DisplayFormat.Count(problems.Count, "problem")}.",
                problems[0],
                "Put the objects back from a version or copy of the bucket. A leader uploads a missing object again while its disk has the records."
            );
    }
}
