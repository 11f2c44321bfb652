using RaftLog.Protocol;
using RaftLog.Server.Security.Authorization;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>A request, the permissions it requires, and its results with and without them.</summary>
/// <param name="Title">A description of the request.</param>
/// <param name="Api">The API.</param>
/// <param name="Version">Its version.</param>
/// <param name="Request">The request, made with the ids of topics.</param>
/// <param name="Works">
/// The expected result with all permissions: <see cref="ResponseInspector.ErrorsIn"/>, or what
/// <see cref="Sees"/> finds.
/// </param>
/// <param name="Needs">The permissions.</param>
internal sealed record AccessCase(
    string Title,
    ApiKey Api,
    short Version,
    Func<Func<string, Guid>, IWireMessage> Request,
    string Works,
    params AccessNeed[] Needs
)
{
    /// <summary>Extracts the result to compare from the response; null compares the errors.</summary>
    internal Func<IWireMessage, string>? Sees { get; init; }

    /// <summary>
    /// Apache Kafka's result for the authorized request, if it differs. The permissions are the same.
    /// </summary>
    internal string? WorksInKafka { get; init; }

    /// <summary>Runs on the connection before each attempt, for a request that needs a session.</summary>
    internal Func<RawClient, Func<string, Guid>, Task> Prepare { get; init; } = static (_, _) => Task.CompletedTask;

    internal string See(IWireMessage response) => Sees is null ? ResponseInspector.ErrorsIn(response) : Sees(response);

    public override string ToString() => Title;
}

/// <summary>One permission of a request.</summary>
/// <param name="Check">The permission.</param>
/// <param name="Name">The resource.</param>
/// <param name="Without">The expected result when only this permission is missing.</param>
internal sealed record AccessNeed(AccessCheck Check, string Name, string Without);
