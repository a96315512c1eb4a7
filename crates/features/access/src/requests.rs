//! The table of requests: the handler of each, and how it is run.

use braid_service::extend::describe_binding;
use braid_service::{
    Batches, FinishBrowserLogin, GetOwnUser, GetPolicyHolders, ListGrants, LogIn, PolicyHolders,
    StartBrowserLogin, call, requests,
};
use braid_wire as wire;

use crate::grants::{self, only_repository, role};
use crate::groups::{self, normalize_statements};
use crate::login::{self, BrowserLogin, BrowserRedirect};
use crate::own_loss::{self, OwnLoss, RightsChange};
use crate::{bindings, tokens, users};

requests! {
    trait AccessRequests;

    bind_group(request: wire::BindGroup) -> () = bindings::bind_group,
        manage(call!(BIND_GROUP).about(describe_binding(&request.binding)));
    unbind_group(request: wire::UnbindGroup) -> () = bindings::unbind_group,
        manage(call!(UNBIND_GROUP).about(describe_binding(&request.binding)));
    list_group_bindings(request: wire::ListGroupBindings) -> wire::GroupBindings = bindings::list_group_bindings,
        manage(call!(LIST_GROUP_BINDINGS));
    unbind_user(request: wire::UnbindUser) -> () = bindings::unbind_user,
        manage(call!(UNBIND_USER));
    rebind_user(request: wire::RebindUser) -> () = bindings::rebind_user;

    create_user_with_grants(request: wire::CreateUserWithGrants) -> wire::User = grants::create_user_with_grants,
        manage(call!(CREATE_USER_WITH_GRANTS).about(request.grants.iter().map(role).collect::<Vec<_>>().join("; ")).concerning(only_repository(&request.grants)));
    add_grant(request: wire::AddGrant) -> () = grants::add_grant;
    remove_grant(request: wire::RemoveGrant) -> () = grants::remove_grant;
    list_grants(request: ListGrants) -> Batches<wire::SubjectGrant> = grants::list_grants;
    list_repository_grants(request: wire::ListRepositoryGrants) -> Batches<wire::SubjectGrant> = grants::list_repository_grants;

    create_group(request: wire::CreateGroup) -> wire::Group = groups::create_group,
        manage(call!(CREATE_GROUP));
    get_group(request: wire::GetGroup) -> wire::Group = groups::get_group,
        manage(call!(GET_GROUP));
    list_groups(request: wire::ListGroups) -> wire::Groups = groups::list_groups,
        manage(call!(LIST_GROUPS));
    delete_group(request: wire::DeleteGroup) -> () = groups::delete_group,
        manage(call!(DELETE_GROUP));
    add_group_member(request: wire::AddGroupMember) -> () = groups::add_group_member,
        manage(call!(ADD_GROUP_MEMBER).about(format!("user '{}'", request.user)));
    remove_group_member(request: wire::RemoveGroupMember) -> () = groups::remove_group_member,
        manage(call!(REMOVE_GROUP_MEMBER).about(format!("user '{}'", request.user)));
    list_group_members(request: wire::ListGroupMembers) -> wire::Users = groups::list_group_members,
        manage(call!(LIST_GROUP_MEMBERS));
    create_policy(request: wire::CreatePolicy) -> wire::Policy = groups::create_policy,
        manage(call!(CREATE_POLICY).about(normalize_statements(&request.document)));
    update_policy(request: wire::UpdatePolicy) -> wire::Policy = groups::update_policy,
        manage(call!(UPDATE_POLICY).about(normalize_statements(&request.document)));
    get_policy(request: wire::GetPolicy) -> wire::Policy = groups::get_policy,
        manage(call!(GET_POLICY));
    get_policy_holders(request: GetPolicyHolders) -> PolicyHolders = groups::get_policy_holders,
        manage(call!(GET_POLICY));
    list_policies(request: wire::ListPolicies) -> wire::Policies = groups::list_policies,
        manage(call!(LIST_POLICIES));
    delete_policy(request: wire::DeletePolicy) -> () = groups::delete_policy,
        manage(call!(DELETE_POLICY));
    attach_policy(request: wire::AttachPolicy) -> () = groups::attach_policy,
        manage(call!(ATTACH_POLICY).about(format!("policy '{}'", request.policy)));
    detach_policy(request: wire::DetachPolicy) -> () = groups::detach_policy,
        manage(call!(DETACH_POLICY).about(format!("policy '{}'", request.policy)));
    get_access(request: wire::GetAccess) -> wire::Access = groups::get_access,
        manage(call!(GET_ACCESS));
    check_access(request: wire::CheckAccess) -> wire::AccessDecision = groups::check_access,
        manage(call!(CHECK_ACCESS));

    log_in(request: LogIn) -> wire::Login = login::log_in;
    exchange_token(request: wire::ExchangeToken) -> wire::Login = login::exchange_token;
    start_device_login(request: wire::StartDeviceLogin) -> wire::DeviceLogin = login::start_device_login;
    poll_device_login(request: wire::PollDeviceLogin) -> wire::DeviceLoginState = login::poll_device_login;
    start_browser_login(request: StartBrowserLogin) -> BrowserRedirect = login::start_browser_login;
    finish_browser_login(request: FinishBrowserLogin) -> BrowserLogin = login::finish_browser_login;
    sign_out(request: wire::SignOut) -> bool = login::sign_out;

    foresee_own_loss(request: RightsChange) -> Option<OwnLoss> = own_loss::foresee_own_loss;

    create_token(request: wire::CreateToken) -> wire::TemporaryCredentials = tokens::create_token;
    list_tokens(request: wire::ListTokens) -> wire::TokenInfos = tokens::list_tokens;
    revoke_token(request: wire::RevokeToken) -> () = tokens::revoke_token;
    revoke_all_tokens(request: wire::RevokeAllTokens) -> () = tokens::revoke_all_tokens;

    create_user(request: wire::CreateUser) -> wire::User = users::create_user,
        manage(call!(CREATE_USER));
    get_user(request: wire::GetUser) -> wire::User = users::get_user,
        manage(call!(GET_USER));
    get_own_user(request: GetOwnUser) -> wire::User = users::get_own_user,
        read(call!(GET_USER));
    list_users(request: wire::ListUsers) -> wire::Users = users::list_users,
        manage(call!(LIST_USERS));
    suspend_user(request: wire::SuspendUser) -> () = users::suspend_user,
        manage(call!(SUSPEND_USER));
    resume_user(request: wire::ResumeUser) -> () = users::resume_user,
        manage(call!(RESUME_USER));
    delete_user(request: wire::DeleteUser) -> () = users::delete_user,
        manage(call!(DELETE_USER));
    create_access_key(request: wire::CreateAccessKey) -> wire::NewAccessKey = users::create_access_key;
    create_expiring_access_key(request: wire::CreateExpiringAccessKey) -> wire::NewAccessKey = users::create_expiring_access_key;
    get_access_key(request: wire::GetAccessKey) -> wire::AccessKey = users::get_access_key,
        manage(call!(GET_ACCESS_KEY));
    list_access_keys(request: wire::ListAccessKeys) -> wire::AccessKeys = users::list_access_keys,
        manage(call!(LIST_ACCESS_KEYS));
    delete_access_key(request: wire::DeleteAccessKey) -> () = users::delete_access_key;
}
