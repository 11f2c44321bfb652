using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.WebUtilities;
using RaftLog.Admin.Registries;
using RaftLog.Coordination.Schemas;
using RaftLog.Server.SchemaRegistry;

namespace RaftLog.Server.Mirroring.Schemas;

/// <summary>
/// Stores the contents of the source's registry in another registry. It repeats no request that the previous pass has
/// completed. Not thread-safe.
/// </summary>
/// <param name="mirror">The mirror's source.</param>
/// <param name="send">Executes a request, and throws <see cref="RegistryException"/> if it fails.</param>
internal sealed class SchemaWriter(string mirror, Func<RegistryRequest, CancellationToken, Task> send)
{
    /// <summary>
    /// The targets that were in sync since the source may last have lost schemas. Only they follow removals.
    /// </summary>
    private readonly HashSet<string> _inSync = [];
    private HashSet<string> _completed = [];

    /// <summary>Call if the source may have lost schemas. The next contents must be read in full.</summary>
    internal void ResetInSync() => _inSync.Clear();

    /// <summary>Makes the next pass repeat every request.</summary>
    internal void ForgetCompleted() => _completed = [];

    /// <summary>Returns the problems of the subjects. A problem keeps no other version from being stored.</summary>
    /// <exception cref="RegistryException">The registry is unavailable.</exception>
    internal async Task<List<MirrorProblem>> WriteAsync(RegistryContents contents, CancellationToken ct)
    {
        var (problems, stored, wanted) = (
            new List<MirrorProblem>(),
            new HashSet<SubjectVersion>(),
            new HashSet<string>()
        );
        try
        {
            await TrySendAsync("", Request("PUT", "max-id", new() { ["id"] = contents.HighestId }));
            foreach (var version in contents.Versions)
            {
                // A version of the same name that is not the source's would give the id another meaning.
                if (version.References.FirstOrDefault(each => !stored.Contains(each)) is { Subject: not null } missing)
                    problems.Add(
                        Problems.SchemaRejected($"It references {missing}, which is not copied.").For(version.Subject)
                    );
                else if (await TrySendAsync(version.Subject, RequestFor("PUT", version)))
                    stored.Add(version.Key);
            }

            var failed = problems.SelectMany(static each => each.Resources).ToList();
            foreach (var (subject, request) in ListReplacements(contents, failed))
            {
                if (await TrySendAsync(subject, request, keeps: !_inSync.Contains(request.Target)))
                    _inSync.Add(request.Target);
            }
        }
        finally
        {
            // A request that the source no longer calls for may have been undone by a later one.
            _completed = wanted;
        }

        return problems;

        async Task<bool> TrySendAsync(string subject, RegistryRequest request, bool keeps = false)
        {
            var key = $"{request.Target} {Convert.ToBase64String(SHA256.HashData(request.Body ?? []))}";
            request = keeps
                ? new(
                    request.Method,
                    QueryHelpers.AddQueryString(request.Target, "keeps", "true"),
                    Sender: null,
                    request.Body
                )
                : request;
            if (!_completed.Contains(key) && await FindProblemAsync(request, ct) is { } problem)
            {
                problems.Add(subject.Length == 0 ? problem : problem.For(subject));
                return false;
            }

            wanted.Add(key);
            return true;
        }
    }

    /// <summary>Returns the conflicts with the registry's own schemas, and stores nothing.</summary>
    /// <exception cref="RegistryException">The registry is unavailable.</exception>
    internal async Task<List<MirrorProblem>> FindConflictsAsync(RegistryContents contents, CancellationToken ct)
    {
        List<MirrorProblem> conflicts = [];
        foreach (var version in contents.Versions)
        {
            if (
                await FindProblemAsync(RequestFor("POST", version), ct) is
                { Code: Problems.SchemaConflictCode or Problems.SchemaArchivedCode } problem
            )
                conflicts.Add(problem.For(version.Subject));
        }

        return conflicts;
    }

    /// <summary>Returns the requests that replace the subjects, and each subject's versions and config.</summary>
    private IEnumerable<(string Subject, RegistryRequest Request)> ListReplacements(
        RegistryContents contents,
        List<string> failedSubjects
    )
    {
        yield return ("", Request("PUT", "subjects", new() { ["subjects"] = new JsonArray([.. contents.Listed]) }));
        var numbers = contents.Versions.ToLookup(static each => each.Subject, static each => each.Version);
        foreach (var subject in contents.Subjects.Except(failedSubjects))
        {
            var body = new JsonObject { ["versions"] = new JsonArray([.. numbers[subject]]) };
            foreach (var key in RegistryContents.ConfigKeys.Append("compatibilityLevel"))
                body[key] = contents.Configs.GetValueOrDefault(subject)?[key]?.DeepClone();
            yield return (
                subject,
                Request("PUT", subject.Length == 0 ? "config" : RemoteRegistry.PathOf(subject), body)
            );
        }
    }

    private RegistryRequest RequestFor(string method, CopiedVersion version) =>
        Request(
            method,
            $"{RemoteRegistry.PathOf(version.Subject)}/versions?isDeleted={version.IsDeleted}",
            version.Body
        );

    private RegistryRequest Request(string method, string path, JsonObject body) =>
        new(method, $"/mirrors/{mirror}/{path}", Sender: null, Encoding.UTF8.GetBytes(body.ToJsonString()));

    private async Task<MirrorProblem?> FindProblemAsync(RegistryRequest request, CancellationToken ct)
    {
        try
        {
            await send(request, ct);
            return null;
        }
        catch (RegistryException e) when (e.Error is RegistryError.OperationNotPermitted)
        {
            return Problems.SchemaConflict(e.Message);
        }
        catch (RegistryException e) when (e.Error is RegistryError.SubjectNotSoftDeleted)
        {
            return Problems.SchemasOnlyHere(e.Message);
        }
        catch (RegistryException e) when (e.Error is RegistryError.IncompatibleSchema)
        {
            // The version has another id here. A copy (PUT) reports that only if the subject has moved.
            return request.Method == "PUT" ? Problems.SubjectMoved : Problems.SchemaArchived;
        }
        catch (RegistryException e) when (e.Error is RegistryError.BadRequest || (int)e.Error / 100 == 422)
        {
            return Problems.SchemaRejected(e.Message);
        }
    }
}
