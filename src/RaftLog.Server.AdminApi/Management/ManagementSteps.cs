using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>The steps that the management routes share.</summary>
internal static class ManagementSteps
{
    /// <summary>Sends an audited request to this broker's handler, which forwards it to the controller.</summary>
    /// <exception cref="ApiException">There is no controller, or it does not respond.</exception>
    internal static Task<TResponse> SendToControllerAsync<TResponse>(
        ApiRequest request,
        IWireMessage change,
        short version,
        string resource
    )
        where TResponse : class, IKafkaMessage<TResponse>
    {
        // Fail now. Otherwise the request would wait for an election, and could be applied after its caller gave up.
        if (request.Services.Cluster.Controller.IsNone)
            throw ApiException.Of(
                ErrorCode.NotController,
                "Nothing was changed, because there is no controller",
                "an election is in progress, or a majority of the brokers is unreachable. Check the cluster's health, then retry."
            );
        return request.ChangeAsync<TResponse>(request.Services.Cluster.SelfId, change, version, resource);
    }

    /// <summary>Converts a handler's result to a response.</summary>
    /// <exception cref="ApiException">The result is an error.</exception>
    internal static ChangeReceipt ReceiptOf(ErrorCode error, string failure, string? message, bool isDryRun = false) =>
        error switch
        {
            ErrorCode.None => new ChangeReceipt(!isDryRun),
            ErrorCode.RequestTimedOut when !isDryRun => throw ApiException.Of(
                error,
                "The change may or may not have been made",
                message
            ),
            _ => throw ApiException.Of(error, failure, message),
        };

    /// <summary>Validates the <c>set</c> and <c>delete</c> fields of a body.</summary>
    /// <exception cref="ApiException">Both fields are empty, or one contains null.</exception>
    internal static void Validate<TValue>(IReadOnlyDictionary<string, TValue>? set, IReadOnlyList<string>? delete)
    {
        if (set is not { Count: > 0 } && delete is not { Count: > 0 })
            throw ApiException.Invalid("The request changes nothing. Specify 'set', 'delete' or both.");
        RejectNulls(set?.Values, "set");
        RejectNulls(delete, "delete");
    }

    /// <summary>The serializer checks the nullability of fields, but not of the items in a collection.</summary>
    /// <exception cref="ApiException">An item is null.</exception>
    internal static void RejectNulls<T>(IEnumerable<T>? items, string field)
    {
        if (items?.Any(static item => item is null) == true)
            throw ApiException.Invalid($"The field '{field}' contains null. Remove that item.");
    }
}
