using RaftLog.Admin.Registries;
using RaftLog.Coordination.Schemas;
using RaftLog.Server.Configuration;
using RaftLog.Server.SchemaRegistry;
using RaftLog.Server.Security;

namespace RaftLog.Server.Mirroring.Schemas;

/// <summary>The outcome of the passes over the source's registry.</summary>
/// <param name="CopiedAtMs">All schemas that the source had at this time are copied; null before that was first
/// so.</param>
/// <param name="Problems">The problems of the last pass.</param>
internal sealed record SchemaProgress(long? CopiedAtMs, List<MirrorProblem> Problems);

/// <summary>
/// Copies the schemas of a source's registry while this broker controls its mirror. A pass reads only the subjects that
/// have new ids. It scans all subjects if it cannot tell which those are, or if the last scan is old. Thread-safe.
/// </summary>
internal sealed class SchemaFollower(
    string mirror,
    MirrorSourceRegistryOptions options,
    ReloadedSecret? password,
    MirrorServices services
) : IDisposable
{
    /// <summary>Deletions and configs do not change the highest id, so they wait for the next scan.</summary>
    private const long ScanIntervalMs = 60_000;

    /// <summary>A large or distant registry is scanned less often.</summary>
    private const int ScanIntervalPerDuration = 20;

    /// <summary>After this time, every version is read and compared again.</summary>
    private const long CacheLifetimeMs = 3_600_000;

    /// <summary>The most ids that a pass looks up one by one.</summary>
    private const int LookupsMax = 100;

    private readonly SemaphoreSlim _turn = new(1);
    private volatile SchemaProgress _progress = new(null, []);
    private bool _hadOutage;
    private Cache? _cache;

    internal SchemaProgress Progress => _progress;

    /// <summary>True if the next pass will probably be short.</summary>
    internal bool ReadsOnlyChanges => _cache is { LastMaxId: not null };

    public void Dispose() => _turn.Dispose();

    /// <summary>
    /// Forgets what is copied, because this cluster's clients may change it while the mirror is stopped.
    /// </summary>
    internal void Reset() => (_cache, _progress) = (null, new(null, []));

    /// <summary>A registry may return with fewer schemas and the same history, as from a disk snapshot.</summary>
    internal void OnSourceOutage() => Volatile.Write(ref _hadOutage, true);

    /// <summary>Runs a pass, and returns its problems.</summary>
    /// <param name="scans">True to scan even if the source seems unchanged.</param>
    /// <param name="ct">Cancels the pass.</param>
    internal async Task<List<MirrorProblem>> CopyAsync(bool scans, CancellationToken ct)
    {
        await _turn.WaitAsync(ct);
        try
        {
            var startedMs = services.NowMs;
            var problems = await TryAsync((source, identity) => CopyAsync(source, identity, scans, ct), ct);
            _progress = new(Problems.HasErrors(problems) ? _progress.CopiedAtMs : startedMs, problems);
            return problems;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns the problems that a pass would find, and changes nothing.</summary>
    internal Task<List<MirrorProblem>> PreviewAsync(CancellationToken ct) =>
        TryAsync(
            async (source, _) =>
            {
                var contents = await RegistryContents.ReadAsync(source, IsExcluded, []);
                return
                [
                    .. await new SchemaWriter(mirror, new InMemoryRegistry().SendAsync).WriteAsync(contents, ct),
                    .. await new SchemaWriter(mirror, SendAsync).FindConflictsAsync(contents, ct),
                    .. await FindWarningsAsync(source, contents),
                ];
            },
            ct
        );

    /// <summary>
    /// A registry does not list the subjects that an ACL hides. Their ids are next to the listed ones.
    /// </summary>
    private static async Task<List<MirrorProblem>> FindWarningsAsync(SourceRegistry source, RegistryContents contents)
    {
        var (known, hidden) = (contents.Ids.ToHashSet(), new List<string>());
        var gaps = known
            .SelectMany(static id => (int[])[id - 1, id + 1])
            .Append(1)
            .Where(id => id > 0 && !known.Contains(id));
        foreach (var id in gaps.Distinct().OrderDescending().Take(LookupsMax))
            await source.SubjectsOfAsync(id, forbidden: () => hidden.Add($"id {id}"));
        return
        [
            .. hidden.Select(static id => Problems.SubjectsHidden.For(id)),
            .. contents.UnsupportedConfigs.Select(static each =>
                Problems.UnsupportedSchemaConfig(each.Key).For(each.Subject.Length == 0 ? "the registry" : each.Subject)
            ),
        ];
    }

    /// <summary>Returns the subjects that are new, gone, or have new ids; null if some id names none.</summary>
    private static async Task<HashSet<string>?> FindChangedAsync(SourceRegistry source, Cache cache, int maxId)
    {
        if (cache is not { Contents: { } contents, ReadToId: { } readToId } || maxId - readToId is < 0 or > LookupsMax)
            return null;
        HashSet<string> changed = [.. await source.SubjectsAsync(withDeleted: true)];
        changed.SymmetricExceptWith(contents.Listed);
        for (var id = maxId; id > readToId; id--)
        {
            var isHidden = false;
            var subjects = await source.SubjectsOfAsync(id, forbidden: () => isHidden = true);
            if (subjects.Count == 0 && !isHidden)
                return null;
            changed.UnionWith(subjects);
        }

        return changed;
    }

    private bool IsExcluded(string subject) => NamePatterns.AnyMatches(options.ExcludedSubjects, subject);

    private bool LacksReference(RegistryContents contents) =>
        contents
            .Versions.SelectMany(static each => each.References)
            .Except(contents.Versions.Select(static each => each.Key))
            .Any(each => !IsExcluded(each.Subject));

    private async Task<List<MirrorProblem>> TryAsync(
        Func<SourceRegistry, RegistryIdentity, Task<List<MirrorProblem>>> pass,
        CancellationToken ct
    )
    {
        try
        {
            using var source = new SourceRegistry(options, password, services, ct);
            var identity = await source.ReadIdentityAsync();
            if (identity.SourceClusterId == services.Cluster.ClusterId)
                return [Problems.RegistryCycle];
            return identity.ClusterId == services.Cluster.ClusterId
                ? [Problems.RegistryUnreadable("schemaRegistry.url leads to this cluster's own registry.")]
                : await pass(source, identity);
        }
        catch (SourceRegistryException e)
        {
            OnSourceOutage();
            return [Problems.RegistryUnreadable(e.Message)];
        }
        catch (RegistryException e)
        {
            return [Problems.SchemasNotStored(e.Message)];
        }
    }

    private async Task<List<MirrorProblem>> CopyAsync(
        SourceRegistry source,
        RegistryIdentity identity,
        bool scans,
        CancellationToken ct
    )
    {
        var (startedMs, history) = (services.NowMs, SchemaDecisions.HistoryOf(services.Cluster.Image));
        if (_cache is not { } cache || cache.History != history)
            _cache = cache = new(new(mirror, SendAsync), history, startedMs);
        if (Math.Abs(startedMs - cache.CreatedAtMs) > CacheLifetimeMs)
        {
            cache.Writer.ForgetCompleted();
            _cache = cache = new(cache.Writer, history, startedMs) { SourceHistory = cache.SourceHistory };
        }

        if (Interlocked.Exchange(ref _hadOutage, false) || cache.SourceHistory != identity.History)
        {
            cache.Writer.ResetInSync();
            (cache.SourceHistory, cache.NextScanMs) = (identity.History, 0);
        }

        // A registry that does not report its highest id is scanned in every pass. Most have the id 1.
        var maxId = await source.MaxIdAsync(cache.Contents?.Ids.DefaultIfEmpty().Max() ?? 1);
        var changed =
            maxId is { } highest ? await FindChangedAsync(source, cache, highest)
            : scans || cache.LastMaxId is not null ? null // The id in the request may have been deleted.
            : [];

        // A version that has the schema of another subject gets no new id.
        var hasOtherVersions = identity.VersionCount - cache.VersionCount > maxId - cache.LastMaxId;
        scans |= maxId is null || changed is null || hasOtherVersions || startedMs >= cache.NextScanMs;
        if (!scans && changed is { Count: 0 } && !Problems.HasErrors(cache.Problems))
            return [.. cache.Problems, .. cache.Warnings];
        var earlier = changed is null ? null : cache.Contents;
        var contents = await RegistryContents.ReadAsync(source, IsExcluded, [], earlier, changed, scans);
        var current = await source.ReadIdentityAsync();
        if ((current.ClusterId, current.History) != (identity.ClusterId, identity.History))
            return await CopyAsync(source, current, scans, ct);
        if (!scans && LacksReference(contents))
            return await CopyAsync(source, identity, scans: true, ct);
        cache.Problems = await cache.Writer.WriteAsync(contents, ct);
        if (scans)
        {
            cache.Warnings = await FindWarningsAsync(source, contents);
            var endedMs = services.NowMs;
            cache.NextScanMs = endedMs + Math.Max(ScanIntervalMs, ScanIntervalPerDuration * (endedMs - startedMs));
        }

        // The source can report an id before it lists its version, so an id that is not found gets a second scan.
        var isRead = maxId == cache.LastMaxId || contents.Ids.Contains(maxId ?? 0);
        (cache.Contents, cache.LastMaxId, cache.ReadToId) = (contents, maxId, isRead ? maxId : null);
        cache.VersionCount = identity.VersionCount;
        return [.. cache.Problems, .. cache.Warnings];
    }

    private async Task SendAsync(RegistryRequest request, CancellationToken ct)
    {
        if (await services.Schemas.SendAsync(request, ct) is { Status: not 200, Json: var json })
            throw new RegistryException(
                (RegistryError)json.GetProperty("error_code").GetInt32(),
                json.GetProperty("message").ToString()
            );
    }

    /// <summary>The results of the earlier passes. It is dropped if this registry may have lost schemas.</summary>
    private sealed record Cache(SchemaWriter Writer, string? History, long CreatedAtMs)
    {
        internal string? SourceHistory { get; set; }

        internal RegistryContents? Contents { get; set; }

        internal List<MirrorProblem> Problems { get; set; } = [];

        internal List<MirrorProblem> Warnings { get; set; } = [];

        /// <summary>The highest id that the source reported before the last read.</summary>
        internal int? LastMaxId { get; set; }

        /// <summary>
        /// The source has no id up to this one that <see cref="Contents"/> lacks; null if that is unknown.
        /// </summary>
        internal int? ReadToId { get; set; }

        /// <summary>The number of versions that the source reported before the last read.</summary>
        internal int? VersionCount { get; set; }

        internal long NextScanMs { get; set; }
    }
}
