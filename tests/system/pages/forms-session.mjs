// The forms that begin and end a session; see forms.test.mjs.
export default [
  {
    route: 'sign-in',
    name: 'Sign in',
    async open({ server, user }) {
      await user.context.clearCookies();
      await user.page.goto('/ui/');
      await user.fill({ 'Access key ID': server.admin.id, 'Secret access key': server.admin.secret });
      return 'Sign in';
    },
    stateless: 'It begins a session, and changes nothing else.',
  },
  {
    route: 'sign-out',
    name: 'Sign out',
    async open({ user }) {
      await user.page.locator('[data-user] summary').click();
      return 'Sign out';
    },
    stateless: 'It ends the session that sends it.',
  },
];
