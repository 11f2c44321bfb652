using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Backups;

/// <summary><c>raftlog cluster verify</c>, which is kept for existing scripts.</summary>
internal sealed class VerifyBackup : Verb
{
    private readonly Option<string?> _from = Values.Text("--from", "ID", "The backup. The default is this cluster's.");
    private readonly Option<bool> _quick = BackupApi.QuickOption();
    private readonly Option<string[]> _accept = BackupApi.AcceptOption();

    public VerifyBackup()
        : base(
            "verify",
            $"Obsolete: use 'raftlog cluster backup', or 'raftlog cluster restore --dry-run' for another cluster's backup.\n{BackupApi.RaftLogOnly}",
            "raftlog cluster verify",
            "raftlog cluster verify --quick"
        )
    {
        Add(_from);
        Add(_quick);
        Add(_accept);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var api = await BackupApi.OpenAsync(run);
        var id = api.Choose(run.Get(_from), static backup => backup.IsOwn);
        var (backup, isOwn) = (await ReadAsync(run, id), api.Backups.Any(each => each.Id == id && each.IsOwn));
        List<string> ofMetadata = [.. backup.Problems];
        List<BackupProblem> problems = [.. ProblemsOf(backup)];
        if (isOwn)
        {
            // The leaders repair what they find, so the store is read before they are asked.
            var receipt = await api.BackUpAsync(new BackupRequest(run.IsDryRun));
            backup = await ReadAsync(run, receipt.Id ?? id);
            problems.AddRange([.. receipt.Incomplete, .. ProblemsOf(backup)]);
        }

        var (bytes, corrupt) = run.Get(_quick) ? (0, []) : await api.VerifyChecksumsAsync(backup.Id, backup.Partitions);
        problems.AddRange(corrupt);
        var byPartition = problems.ToLookup(static each => (each.Topic, each.Partition), static each => each.Problem);
        var partitions = backup.Partitions.Select(each =>
            each with
            {
                Problems = [.. byPartition[(each.Topic, each.Partition)].Distinct()],
            }
        );
        run.Output.Item(
            "BackupVerification",
            new Row
            {
                { "id", backup.Id },
                { "intact", problems.Count + ofMetadata.Count == 0 },
                { "metadataTime", BackupApi.TimeOf(backup.Time) },
                { "verifiedBytes", Cell.Bytes(bytes) },
                { "partitions", BackupApi.TableOf(partitions) },
            }
        );

        // The leaders replace the corrupt objects, or report them to the health check and the alerts.
        if (isOwn && !run.IsDryRun && corrupt.Count > 0)
            await api.BackUpAsync(
                new(VerifyChecksums: true, Topics: [.. corrupt.Select(static each => each.Topic).Distinct()])
            );
        var acceptance = new Acceptance(run.Get(_accept));
        List<string> unaccepted =
        [
            .. ofMetadata,
            .. problems
                .Where(each => !acceptance.Covers(each.Topic, each.Partition))
                .Select(static each => each.Problem)
                .Distinct(),
        ];
        if (unaccepted.Count > 0)
            throw new CliException(
                ExitCode.Failed,
                $"Backup {backup.Id} has {DisplayFormat.Count(unaccepted.Count, "problem")}.",
                unaccepted[0],
                isOwn && !run.IsDryRun
                    ? "The leaders have uploaded again what their disks still have. 'raftlog cluster backup' shows what is left."
                    : "Put the objects back from a version or copy of the bucket."
            );
    }

    private static Task<BackupDetail> ReadAsync(Invocation run, string id) =>
        AdminApiCall.GetAsync(run, $"backups/{id}", ApiJson.Default.BackupDetail, AdminContract.BackupTimeout);

    private static IEnumerable<BackupProblem> ProblemsOf(BackupDetail backup) =>
        backup.Partitions.SelectMany(
            static each => each.Problems,
            static (each, problem) => new BackupProblem(each.Topic, each.Partition, problem)
        );
}
